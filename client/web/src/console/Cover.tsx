import type { VNode } from "preact";

import { run } from "./api";
import { Form } from "./parts";

interface Props {
  kind: "user" | "team";
  name: string;
  cover?: string | null;
  changed: () => void;
}

export function Cover({ kind, name, cover, changed }: Props): VNode {
  return (
    <Form
      fields={{ cover: "Cover for unanswered STATs: a username or #team, or empty for none" }}
      initial={{ cover }}
      button="Save cover"
      submit={({ cover }) => run(`${kind} cover`, [name, cover || "none"]).finally(changed)}
    />
  );
}
