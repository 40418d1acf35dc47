"""Two people write to each other while their connections are cut and their agents killed: everything is there once and in order, on the
screens that stand open all the time and in the stores."""
import os
import random
import re
import signal
import time

from conftest import BIN, Breach, counted, run, wait_until
from enrolled import Way, effort, whole
from persons import Person, Terminal

SAID = re.compile(r"^ ?\d\d:\d\d (\S+) +(\d+)\b", re.MULTILINE)  # a row of the screen: who, and the number that was written


class Side:
    """A person: the open screen, the agent that it starts when there is none, and a way to the gateway that is cut."""

    def __init__(self, playground, agent, other, folder):
        self.agent, self.other = agent, other
        agent.online()
        agent.stop()
        self.way = Way(playground.endpoint())
        self.way.redirect(agent.home)
        folder.mkdir()
        self.screen = Terminal(folder, Person(agent.home).environment, 80, 24, f"{BIN}/wardpost chat {other}")
        self.screen.shows("online")

    def kill(self):
        dead = self.agent.pid()
        os.kill(dead, signal.SIGKILL)
        wait_until(lambda: self.agent.pid() not in (None, dead), 20, "the screen starts the agent again")

    def stored(self, order=lambda message: message["key"]):
        messages = sorted(self.agent.chat(f"@{self.other}"), key=order)
        return [("you" if message["mine"] else message["from"], message["text"]) for message in messages]

    def page(self, before):
        """What stands on the screen, when it stands still and is another page than the one before."""
        shown = SAID.findall(self.screen.screen())
        time.sleep(0.05)
        return shown if shown != before and shown == SAID.findall(self.screen.screen()) else None

    def check_screen(self, said):
        """Scrolls back from the end to the beginning: each page is a piece of what was said, and together they are all of it."""
        rows, page, missing = 200, [], set(range(len(said)))
        self.screen.tmux("resize-window", "-x", "80", "-y", str(rows))
        wait_until(lambda: self.screen.screen().rstrip("\n").count("\n") == rows - 1, 20, "a larger screen")
        self.screen.keys(*["NPage"] * (len(said) // rows + 1))  # a new agent shows what came meanwhile from its beginning
        wait_until(lambda: SAID.findall(self.screen.screen())[-1:] == said[-1:], 20, "the end")
        while missing:
            page = wait_until(lambda: self.page(page), 20, "another page")
            first = said.index(page[0]) if page[0] in said else 0
            if page != said[first:first + len(page)]:
                time.sleep(1)
                if SAID.findall(self.screen.screen()) != page:
                    continue  # it was half drawn
                place = next(i for i, row in enumerate(page) if row != (said + [None] * len(page))[first + i])
                raise Breach(f"on the screen of {self.agent.home.name}, row {place} of {len(page)}: {page[max(0, place - 3):place + 5]}")
            missing.difference_update(range(first, first + len(page)))
            self.screen.keys("PPage")

    def close(self):
        self.screen.close()
        run("wardpost", "stop", "--home", self.agent.home)
        self.way.close()


def test_a_conversation_is_whole_over_cuts_and_kills(playground, people, tmp_path):
    """300 messages and 40 cuts in every run; WP_AGENT_MESSAGES=10000 WP_AGENT_CUTS=1000 makes it long. After every tenth
    cut the agent is killed too."""
    each, cuts = effort("WP_AGENT_MESSAGES", 300) // 2, effort("WP_AGENT_CUTS", 40)
    agents = [people("ann"), people("bob")]
    sides = [Side(playground, agent, other, tmp_path / other) for agent, other in zip(agents, ("bob", "ann"))]
    seed = time.time_ns()
    print("seed", seed)
    dice = random.Random(seed)
    cut_at = [dice.randrange(each) for _ in range(cuts)]
    try:
        for number in range(each):
            for side in sides:
                side.agent.send(side.other, str(number))
            for _ in range(cut_at.count(number)):
                side = dice.choice(sides)
                time.sleep(dice.random() * 0.05)  # in the middle of something
                wait_until(side.way.cut, 30, "there is a connection to cut")
                if dice.randrange(10) == 0:
                    side.kill()
                    counted("agents killed")
        wait_until(lambda: all(side.agent.ask("state")["waiting"] == 0 for side in sides), 60 + each * 0.1, "everything left")
        wait_until(lambda: all(len(side.stored()) >= 2 * each for side in sides), 60, "everything arrived")
        for side in sides:
            shown = side.stored(lambda message: (message["order"], message["from"], message["key"]))
            arrived = side.stored()
            for who in ("you", side.other):
                whole([text for name, text in arrived if name == who], each)
                whole([text for name, text in shown if name == who], each)
            side.check_screen(shown)
        counted("connections of agents cut", sum(side.way.cuts for side in sides))
    finally:
        for side in sides:
            side.close()
