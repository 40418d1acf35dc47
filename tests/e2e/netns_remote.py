"""Serves a netns.Lab to the browser tests until standard input ends.

Each input line is a JSON array of a method and its arguments. Each output line is a JSON object with the
command prefix that enters each machine; the first one has `refused` instead if there are no namespaces.
"""
import json
import sys

import netns


def main() -> None:
    try:
        lab = netns.Lab()
    except netns.Refused as error:
        print(json.dumps({"refused": str(error)}))
        return
    try:
        print("{}", flush=True)
        for line in sys.stdin:
            method, *arguments = json.loads(line)
            getattr(lab, method)(*arguments)
            prefixes = {name: machine.enter(lab.user_namespace) for name, machine in lab.machines.items()}
            print(json.dumps(prefixes), flush=True)
    finally:
        lab.close()


if __name__ == "__main__":
    main()
