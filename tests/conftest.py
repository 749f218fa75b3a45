"""Loads the plugins of tests/plugins."""

pytest_plugins = ["tiers", "scheduling", "labs", "counting"]
