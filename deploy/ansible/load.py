"""Runs modules on a machine without storing them there. The arguments are each module's name and source text.
A module follows those that it imports, and the last one is named __main__."""
import sys
import types

if sys.version_info < (3, 9):
    sys.exit("The playbook needs Python 3.9 or later as /usr/bin/python3.")
for name, source in zip(sys.argv[1::2], sys.argv[2::2]):
    module = sys.modules[name] = types.ModuleType(name)
    exec(compile(source, name, "exec"), vars(module))
