// Ranks the guides above the other pages in the site's search. build_site.py puts this before the theme's search worker.
//
// Material 8 ignores a page's `boost`, so this sorts the worker's answer, which has the same form in Material 8 and 9:
// `items` has a list of matching sections for each page. A match in a heading scores many times one in the text, so a
// command or a key whose heading is in the reference is still found there first.
{
  const WEIGHTS = { concepts: 1.2, clinician: 1, operator: 1, integrator: 1, reference: 0.5 };
  const OTHER_WEIGHT = 0.1; // The developers' pages, the source, the changelog and the threat model.
  const rank = (sections) =>
    Math.max(...sections.map(({ score }) => score)) * (WEIGHTS[sections[0].location.split("/")[0]] ?? OTHER_WEIGHT);
  const post = globalThis.postMessage.bind(globalThis);
  globalThis.postMessage = (message) => {
    message.data?.items?.sort((a, b) => rank(b) - rank(a));
    post(message);
  };
}
