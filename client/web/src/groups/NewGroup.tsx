// What the search offers of groups: a new one, and the user's own.
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { teamChat } from "../address";
import type { Peer } from "../device/api";
import { ask, useLoaded } from "../session";
import { hasWords } from "../text";
import { Dialog } from "../ui/Dialog";
import { Icon } from "../ui/Icon";
import type { Open } from "../view";
import { changeGroup } from "./change";
import { Picker } from "./Picker";

const NAME_MAX = 60;

/** The user's groups with every word of `text` in their title. Only devices know the titles. */
export function useGroups(text: string): Peer[] {
  const { value } = useLoaded(
    () => ask("groups", {}),
    [],
    ({ event }) => event === "group" || event === "names",
  );
  return (value?.groups ?? []).filter(({ title }) => hasWords(title, text)).map((group) => ({ chat: teamChat(group.id), group }));
}

export function NewGroup({ user, open }: { user: string; open: Open }): VNode {
  const [shown, setShown] = useState(false);
  const [name, setName] = useState("");
  async function create(users: string[]): Promise<void> {
    const { chat, group } = await changeGroup({ action: "create", name, users });
    open({ chat, group });
  }
  return (
    <>
      <button type="button" class="row shortcut" onClick={() => setShown(true)}>
        <Icon name="team" />
        New group
      </button>
      {shown && (
        <Dialog title="New group" onClose={() => setShown(false)}>
          <Picker except={[user]} verb="Start group" act={create}>
            <input
              autofocus
              dir="auto"
              aria-label="Group name"
              placeholder="Group name"
              spellcheck={false}
              maxlength={NAME_MAX}
              value={name}
              onInput={(event) => setName(event.currentTarget.value)}
            />
          </Picker>
        </Dialog>
      )}
    </>
  );
}
