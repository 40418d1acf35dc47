import { render } from "preact";

import { App } from "./pages/App";

const root = document.getElementById("app");
if (root) {
  root.replaceChildren(); // The text for browsers that cannot run this script.
  render(<App />, root);
}
