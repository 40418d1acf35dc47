// The part of a conversation's details that shows and changes a group.
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { userChat } from "../address";
import { DialIcon } from "../call/Call";
import type { Group, GroupMember, Peer } from "../device/api";
import { explain } from "../errors";
import { ask, useLoaded } from "../session";
import { count, distinctNames, peerName } from "../text";
import { Problem } from "../ui/action";
import { Confirm } from "../ui/Confirm";
import { Dialog } from "../ui/Dialog";
import { Identity } from "../ui/Identity";
import { changeGroup } from "./change";
import { Picker } from "./Picker";

export const groupSize = ({ member, members }: Group): string => (member && members > 0 ? `Group of ${members}` : "Group");

const peerOf = (person: GroupMember): Peer => ({ ...person, chat: userChat(person.user) });

interface PersonProps {
  id: string;
  person: GroupMember;
  /** No other member has it. */
  name: string;
  self: boolean;
  /** The user is an owner. */
  manages: boolean;
}

function Person({ id, person, name, self, manages }: PersonProps): VNode {
  const peer = peerOf(person);
  const change = (action: "remove" | "owner"): Promise<unknown> => changeGroup({ action, group: id, users: [person.user] });
  return (
    <li class="row">
      <div class="lines">
        <span class="line">
          <bdi class="name">{peerName(peer)}</bdi>
          {person.owner && <span class="tag">Owner</span>}
        </span>
        <span class="line detail">
          <Identity peer={peer} />
        </span>
        {manages && !self && (
          <div class="manage">
            <Confirm label="Remove" spoken={`Remove ${name}`} title={`Remove ${name}?`} verb="Remove" act={() => change("remove")}>
              <p>They keep the messages that they have, and get no later ones.</p>
            </Confirm>
            {!person.owner && (
              <Confirm
                label="Make owner"
                spoken={`Make owner: ${name}`}
                title={`Make ${name} an owner?`}
                verb="Make owner"
                act={() => change("owner")}
              >
                <p>An owner can remove members, including you.</p>
              </Confirm>
            )}
          </div>
        )}
      </div>
      {!self && <DialIcon name={name} number={person.phone} />}
    </li>
  );
}

export function Members({ id }: { id: string }): VNode {
  const { value, error } = useLoaded(
    async () => ({ user: (await ask("state", {})).user, ...(await ask("group", { group: id })) }),
    [id],
    ({ event }) => event === "group" || event === "names",
  );
  const [adding, setAdding] = useState(false);
  if (!value) return <Problem text={error ? explain(error) : ""} />;
  const { named, member, owner, people = [] } = value.group;
  if (!member) return <p>You are not in this group. A member can add you.</p>;
  const nameOf = distinctNames(people.map(peerOf));
  const add = (users: string[]): Promise<void> => changeGroup({ action: "add", group: id, users }).then(() => setAdding(false));
  return (
    <>
      {!named && <p class="hint">This device learns the group's name when another member opens Wardpost.</p>}
      <h3>{count(people.length, "member")}</h3>
      <ul class="group-members" aria-label="Members">
        {people.map((person) => (
          <Person
            key={person.user}
            id={id}
            person={person}
            name={nameOf(peerOf(person))}
            self={person.user === value.user}
            manages={owner}
          />
        ))}
      </ul>
      <button type="button" class="button" onClick={() => setAdding(true)}>
        Add people
      </button>
      {adding && (
        <Dialog title="Add people" onClose={() => setAdding(false)}>
          <Picker except={people.map(({ user }) => user)} verb="Add" act={add}>
            <p class="hint">They see the group's name, but no earlier messages.</p>
          </Picker>
        </Dialog>
      )}
      <Confirm label="Leave group" title="Leave this group?" verb="Leave" act={() => changeGroup({ action: "leave", group: id })}>
        <p>
          You keep the messages that you have, and get no later ones.
          {people.length === 1 && " You are the last member, so the group ends."}
        </p>
      </Confirm>
    </>
  );
}
