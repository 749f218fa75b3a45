# Only the main.cpp of each daemon links this, so the unit tests do not build it.
inquest_module(inquest_options COLD LIBS CLI11::CLI11)
