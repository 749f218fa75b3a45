# The core decides and does nothing else: no module but the base, and of the libraries of others
# only the one that makes text in memory. tests/tidy/purity.py checks the archives.
add_subdirectory(settings)
add_subdirectory(detector)
add_subdirectory(node)
add_subdirectory(cluster)
