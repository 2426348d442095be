@rem Stands in on Windows for the shell builtin with which the npm scripts hand over their signals.
@%*
