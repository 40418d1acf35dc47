"""Compares the JSON of two versions by member paths and types, ignoring values."""
import collections

from .versions import json_values

TYPES = {dict: "object", list: "array", str: "string", bool: "boolean", int: "number", float: "number"}


class Shapes:
    """The members seen in a scenario: {(label, path): types}. A null has a path but no type."""

    def __init__(self):
        self.types = collections.defaultdict(set)

    def add(self, label, value, path="$"):
        """Records `value` under `label`, and returns it."""
        self.types[label, path].update([] if value is None else [TYPES[type(value)]])
        if isinstance(value, dict):
            for name, member in value.items():
                self.add(label, member, f"{path}.{name}")
        elif isinstance(value, list):
            for item in value:
                self.add(label, item, f"{path}[]")
        return value

    def add_output(self, label, text, prepare=lambda values: values):
        """Records and returns the JSON values that a command printed. Other output has no members."""
        try:
            values = json_values(text)
        except ValueError:
            values = []
        return self.add(label, prepare(values))

    def labels_without_members(self):
        return self.labels() - {label for label, path in self.types if path != "$"}

    def add_fact(self, label, fact):
        """Records something that must stay exactly the same, such as an exit status."""
        self.types[label, str(fact)] = set()

    def labels(self):
        return {label for label, _ in self.types}

    def missing_from(self, newer):
        """Describes each member that `newer` lacks or has with another type."""
        found = []
        for (label, path), types in sorted(self.types.items()):
            now = newer.types.get((label, path))
            if now is None:
                found.append(f"{label}: {path} is missing")
            elif types and now and types != now:
                found.append(f"{label}: {path} is {sorted(now)}, was {sorted(types)}")
        return found
