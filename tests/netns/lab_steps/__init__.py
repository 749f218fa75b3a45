"""Steps that the tests of several files share. No test imports another."""
