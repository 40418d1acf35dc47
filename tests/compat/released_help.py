"""The verbs and flags of a release's programs, read from their --help."""
import functools
import re


@functools.cache
def help_text(release, program, verb):
    return release.run(program, *verb.split(), "--help").stdout


def verbs(release, program):
    """Returns the verbs of `wardpost` or `wardpostctl`, such as "team member add"."""
    listing = help_text(release, program, "").partition("\nOptions")[0]
    return re.findall(r"^  ([a-z][a-z-]*(?: [a-z][a-z-]*)*)", listing, re.MULTILINE)


def arguments(release, program, verb):
    """Returns the placeholders of a verb's required arguments, such as ["TEAM", "USER"]."""
    usage = help_text(release, program, verb).splitlines()[0].partition(f"{program} {verb}")[2]
    return [word.rstrip(".") for word in usage.partition("[")[0].split()]


def flags(release, program, verb=""):
    """Returns {flag: the placeholder of its value, or ""}, including short forms such as -o."""
    found = {}
    row = re.compile(r"^  (--[a-z-]+)(?: ([A-Z]\S*|[a-z]+\|\S+))? +(?:(-[a-z]),)?", re.MULTILINE)
    for flag, value, short in row.findall(help_text(release, program, verb)):
        found.update({name: value for name in (flag, short) if name})
    return found
