"""A released cluster with one of everything that feature levels 2 to 6 added to the directory."""
from conftest import wait_until
from disasters import connect
from paging import Pager, outcome
from push_service import PushService, ask_push

from .recordings import Left
from .versions import CURRENT, restricted

DIRECTORY_KEYS = [f"6f1c2a34-9b7d-4e21-8c55-0a1b2c3d4e5{digit}" for digit in (1, 2)]
YEAR_2100_MS = 4102444800000
PIN = "246813"


class Ward(Left):
    """Ann is off duty, covered by the desk, and has a push subscription. Her agent is stopped.

    `lab`, `spare` and `desk` are the logins of integrations."""

    def __init__(self, request):
        super().__init__(request)
        if not self.release.recorded:  # A recording's push service is gone.
            self.service = PushService(self.folder)
            request.addfinalizer(self.service.close)

    def open(self, *options):
        """The options are those of `playground up`."""
        release, service, folder = self.release, self.service, self.folder
        release.run("wardpostctl", "keygen", "push", folder / "push.key")
        settings = {"gateway-1": service.settings()}
        self.cluster = cluster = self.make_cluster(release, *options, settings=settings)

        self.lab, self.desk = cluster.add_person("lab"), cluster.add_person("desk")
        self.spare = ("lab/spare", cluster.add_device("lab/spare"))
        cluster.add_device("desk/spare")
        with connect(cluster, self.desk) as desk:
            desk.subscribe()
        (folder / "staff.csv").write_text("user,name,title,department,teams\nann,Ann Müller,Nurse,ICU,icu\n"
                                          "bob,Bob,Doctor,ICU,icu\nleft,Lee,,,\nreused,Ray,,,\n")
        cluster.ctl("user", "import", folder / "staff.csv")
        for words in ("user cover bob #icu", "team cover icu desk", "team senders icu anyone",
                      "policy set trace_keep_days 3", "user deactivate left", "user deactivate reused",
                      "user add reused --reuse --name Rosa"):
            cluster.ctl(*words.split())
        cluster.publish_gateways()
        if release.level >= 5:  # Only then is Ann's enrolment stored as a sign-in.
            cluster.ctl("policy", "set", "history_hours", "72")

        self.ann = ann = self.make_home(release, cluster.link("ann"))
        ann.online()
        ann.wardpost("duty", "off", "desk")
        self.subscription = service.ask("subscribe", ask_push(ann)["server_key"])
        assert ask_push(ann, app="https://ward.example/", subscription=self.subscription)["state"] == "on"
        if release.level >= 3:
            self.add_level_3()
        if release.level >= 4:
            self.add_level_4()
        if release.level >= 5:
            self.add_level_5()
        if release.level >= 6:
            self.add_level_6()
        ann.stop()

    def add_level_3(self):
        """Ann owns a group and holds %cardio by an override. The staff directory has suspended `locum`."""
        cluster = self.cluster
        for words in ("role add cardio --name Cardiology --phone 4711 --warn 0",
                      "role eligible cardio ann bob", "role escalate cardio bob:3m #icu",
                      "role assign cardio ann --until 12h", "policy set idle_lock_s 60",
                      "user cover desk %cardio", "alias add 4W^412 %cardio", "alias add * #icu",
                      "user watch lab 1h", "user set bob --phone 4712", "team phone icu 4713", "ca revoke"):
            cluster.ctl(*words.split())
        hour = {"from_ms": YEAR_2100_MS, "until_ms": YEAR_2100_MS + 3600_000}
        cluster.admin("POST", "/v1/roles/cardio/shifts", {**hour, "shifts": [{"user": "bob", **hour}]})
        locum = {"user": "locum", "key": DIRECTORY_KEYS[0]}
        cluster.admin("POST", "/v1/directory/links", {"users": [locum]})
        cluster.admin("POST", "/v1/users/locum/suspend", locum)
        cluster.admin("POST", "/v1/teams/locums/directory", {"key": DIRECTORY_KEYS[1]})
        self.group = self.ann.ask("group", action="create", name="Bed 4", users=["bob"])["chat"]

    def add_level_4(self):
        """No page goes to an address with a ring target, so no ring changes a trace."""
        for words in ("role add renal --warn 0", "ring set bob --call 4001 --text pager:4002",
                      "ring set #locums --call 4003", "ring set %renal --text sms:+447700900123",
                      "team name icu Intensive", "policy set ring_after_s 45", "policy set stat_ring_hours 5",
                      "policy set urgent_deadline_s 900"):
            self.cluster.ctl(*words.split())

    def add_level_5(self):
        """Everybody has history. Noor is on a shared phone. Ida's is locked, which bars her."""
        for policy in ("shift_hours 13", "reroute_unopened all", "device_keep_days 400"):
            self.cluster.ctl("policy", "set", *policy.split(), "--yes")
        for user in ("noor", "ida"):
            self.make_home(self.release, self.cluster.link(user, "--shift"), PIN, "shared").stop()
        self.cluster.ctl("device", "lock", "ida/shared")
        self.sign_ins = self.ann.ask("sign-ins")["sign_ins"]

    def add_level_6(self):
        """Una has extended her session, and Sam's was ended. Ann has taken a role that was added twice."""
        cluster = self.cluster
        for words in ("policy set urgent_climbs on", "role add night", "role remove night",
                      "role add night --warn 0", "role eligible night ann"):
            cluster.ctl(*words.split())
        self.ann.wardpost("role", "night", "take")
        self.make_home(self.release, cluster.link("sam", "--shift"), PIN, "shared").stop()
        cluster.ctl("device", "end-session", "sam/shared")
        self.una = una = self.make_home(self.release, cluster.link("una", "--shift"), PIN, "shared")
        una.ask("unlock", pin=PIN)
        una.await_replay()
        first_end = una.ask("state")["until"]
        una.ask("extend", link=cluster.link("una", "--shift"))
        self.extended_until = una.ask("state")["until"]
        assert self.extended_until > first_end
        una.stop()

    def level_6_directory(self):
        (device,) = self.cluster.admin("GET", "/v1/users/una/devices")["devices"]
        return {"end of the extended shift": device["until_ms"],
                "overrides": self.cluster.admin("GET", "/v1/roles/night")["overrides"]}

    def level_5_directory(self):
        noor, ida = (self.cluster.admin("GET", f"/v1/users/{user}/devices") for user in ("noor", "ida"))
        return {"end of the shift": noor["devices"][0]["until_ms"], "barred": ida["barred_ms"]}

    def level_4_directory(self):
        rings, teams = self.cluster.ctl_json("ring", "list"), self.cluster.ctl_json("team", "list")
        return {"rings": {(row["address"], kind): row[kind]["target"]
                          for row in rings["rings"] for kind in ("call", "text") if row[kind]},
                "team names": {row["team"]: row.get("name") for row in teams["teams"]}}

    def level_3_directory(self):
        cluster = self.cluster
        role = cluster.admin("GET", "/v1/roles/cardio")
        return {"role": {name: role[name] for name in role.keys() - {"now_ms", "gap_ms", "timeline"}},
                "aliases": cluster.ctl_json("alias", "list"),
                "watch": cluster.admin("GET", "/v1/users/lab/devices")["silence_max_s"],
                "issuers": [cluster.admin("GET", f"/v1/shards/{shard}/issuers") for shard in (1, 2, 3, 4)]}

    def directory(self):
        """What the admin routes report, without the members that change by themselves."""
        def rows(route, *names):
            # One router lists only the shards that it leads.
            answer = (self.cluster.ctl_json(route[:-1], "list") if route in ("users", "teams") else
                      self.cluster.admin("GET", f"/v1/{route}"))
            found = answer[route.rpartition("/")[2]]
            return sorted(([row.get(name) for name in names] for row in found), key=lambda row: row[0])

        users = rows("users", "user", "created_ms", "state", "name", "title", "department", "cover", "phone",
                     "directory_key", "left_ms")
        teams = rows("teams", "team", "members", "senders", "cover", "phone", "directory_key")
        return {**(self.level_3_directory() if self.release.level >= 3 else {}),
                **(self.level_4_directory() if self.release.level >= 4 else {}),
                **(self.level_5_directory() if self.release.level >= 5 else {}),
                **(self.level_6_directory() if self.release.level >= 6 else {}),
                "users": users, "teams": teams,
                "devices": {user: rows(f"users/{user}/devices", "device", "locked", "push")
                            for user, *_ in users},
                "policies": dict(rows("policies", "policy", "value")),
                "gateway list": self.cluster.admin("GET", "/v1/gateway-list")}

    def assert_directory_is(self, before):
        for word in ("Müller", "#icu", "anyone", "deactivated", "Rosa", "['phone', False, 'on']"):
            assert word in str(before)
        if self.release.level >= 3:
            for word in ("Cardiology", "4W^412", "4712", "4713", *DIRECTORY_KEYS):
                assert word in str(before)
        if self.release.level >= 4:
            for word in ("'4001'", "pager:4002", "'4003'", "sms:+447700900123", "Intensive"):
                assert word in str(before)
        if self.release.level >= 5:
            wanted = {"history_hours": "72", "shift_hours": "13", "reroute_unopened": "all",
                      "device_keep_days": "400"}
            assert before["policies"].items() >= wanted.items()
            assert before["end of the shift"] > before["barred"] > 0
        if self.release.level >= 6:
            assert before["policies"]["urgent_climbs"] == "on" and before["devices"]["sam"] == []
            assert before["end of the extended shift"] == self.extended_until
            assert [row["user"] for row in before["overrides"]] == ["ann"]
        assert before["gateway list"]["list"]
        assert restricted(self.directory(), before) == before

    def wake_ups(self):
        return len(self.service.ask("requests", self.subscription["clientHash"]))

    def assert_ann_is_woken_and_reads(self, earlier_wake_ups=0):
        """Starts her agent, which finds her still off duty, and from level 3 with her role and her group."""
        with connect(self.cluster, self.cluster.add_person("pump")) as pump:
            assert pump.publish("ann/urgent", "wake up").code == 0
        if not self.release.recorded:
            wait_until(lambda: self.wake_ups() > earlier_wake_ups, 60, "the wake-up")
        self.ann.start()
        wait_until(lambda: "wake up" in self.ann.texts("@pump"), 30, "the message")
        assert self.ann.ask("duty")["cover"] == "desk"
        if self.release.level >= 3:
            with Pager(self.cluster, *self.lab) as lab:
                assert outcome(lab.page("by alias", "4w^412")) == "%cardio"
            wait_until(lambda: "by alias" in self.ann.texts("@lab"), 30, "the page to her role")
            people = self.ann.ask("group", group=self.group)["group"]["people"]
            assert {row["user"]: row["owner"] for row in people} == {"ann": True, "bob": False}
        if self.release.level >= 5:
            assert [row["device"] for row in self.sign_ins] == ["phone"]
            assert restricted(self.ann.ask("sign-ins")["sign_ins"], self.sign_ins) == self.sign_ins
        if self.release.level >= 6:
            self.assert_sessions_go_on()

    def assert_sessions_go_on(self):
        """Una writes with the certificate of her extension, and Sam is still signed out."""
        una = self.una
        una.start(CURRENT)
        una.ask("unlock", pin=PIN)
        assert una.ask("state")["until"] == self.extended_until
        una.send("%night", "extended")
        assert "caution" not in self.ann.await_text("extended")
        assert self.ann.ask("reach", users=["sam"])["people"][0]["signed_out"]
