# Mutants of core and ledger. That each one still fits the tree is a quick test; hunting them takes
# minutes and is a target of its own: `ninja hunt-mutants`.
set(python /usr/bin/python3)
set(mutants ${CMAKE_CURRENT_SOURCE_DIR}/mutants.py)

add_custom_target(hunt-mutants
                  COMMAND ${python} ${mutants} --build ${CMAKE_BINARY_DIR} --run
                  DEPENDS inquest-sim
                  USES_TERMINAL
                  COMMENT "Hunting mutants of core and ledger")
