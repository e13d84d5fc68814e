import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { codeBlock } from "../build/docs/code";
import { readNavigation, renderMarkdown } from "../build/docs/markdown";
import { createSearch } from "../src/docs/search";

const resolver = { url: (href: string) => `./docs/${href}`, imageSize: () => ({ width: 4, height: 3 }) };

test("headings have GitHub's anchors, images have a size, and HTML is text", () => {
  const source = "# Title\n## Run `go test`, *again*\n## Title\n![a plot](a.png) <b>";
  const { sections, html } = renderMarkdown(source, resolver);
  expect(sections.map(({ id }) => id)).toEqual(["title", "run-go-test-again", "title-1"]);
  expect(html).toContain('alt="a plot" width="4" height="3"');
  expect(html).toContain("&lt;b>");
});

test("the navigation has the index's opening links, and the first link of each list item", () => {
  const index = "# Docs\nSee [news](n).\n## Learn\n- [A](a): like [B](b)\n## Prose\n[C](c)";
  const groups = readNavigation(index, resolver).map(({ title, links }) => [
    title,
    ...links.map((l) => l.title),
  ]);
  expect(groups).toEqual([
    ["", "Overview", "News"],
    ["Learn", "A"],
  ]);
});

test.each(["ls", "ls \\\n  -l", "ls |\n  wc", "etcdctl txn <<'EOF'\n\nput a 1\nEOF"])(
  "the output of %j begins after its last line",
  (command) => {
    const html = codeBlock(`$ ${command}\nOK\n$ ls`, "console");
    expect(html).toContain('</span>\nOK\n<span class="prompt">');
  },
);

test("only a complete scenario opens in the lab", () => {
  expect(codeBlock("castaway 1\nrun 1s", "scenario")).toContain("lab.html#s=2.");
  expect(codeBlock("run 1s", "scenario")).not.toContain("lab.html");
});

const texts = {
  flag: "Pass --without=crash.",
  prose: "Castaway runs without a seed.",
  seed: "go test -castaway.seed=7",
  name: "Call clientv3.WithRequireLeader(ctx).",
  apart: "An expired lease.",
  phrase: `${"Time passes. ".repeat(30)}Then the lease expires.`,
};
const search = createSearch(
  Object.entries(texts).map(([url, text]) => ({ kind: "guide", url, text, page: "", heading: "" })),
);

test.each([
  ["--without", ["flag"], "--without"],
  ["-castaway.seed", ["seed"], "-castaway.seed"],
  ["WithRequireLeader", ["name"], "WithRequireLeader"],
  ["requirelead", ["name"], "RequireLeader"],
  ["WithRequierLeader", ["name"], "WithRequireLeader"],
  ["lease expires", ["phrase", "apart"], "lease"],
  ["what is a crash", ["flag"], "crash"],
  ["(*", [], undefined],
])("a search for %s finds %j", (query, urls, marked) => {
  const results = search(query);
  expect(results.map(({ url }) => url)).toEqual(urls);
  expect(results[0]?.excerpt.match(results[0].pattern)?.[0]).toBe(marked);
});

test("guides rank above references, and those above internals", () => {
  const kinds = ["internals", "reference", "guide"] as const;
  const searchKinds = createSearch(
    kinds.map((kind) => ({ kind, url: kind, text: "A lease.", page: "", heading: "" })),
  );
  expect(searchKinds("lease").map(({ url }) => url)).toEqual(kinds.toReversed());
});

test("a query's rare word counts for more than its common word in a heading", () => {
  const sections = [
    ...["a seed", "a flag", "a limit"].map((thing) => ({
      url: thing,
      heading: `Set ${thing}`,
      text: "Set it.",
    })),
    { url: "login", heading: "Log in", text: "Send the password." },
  ];
  const searchSections = createSearch(sections.map((section) => ({ ...section, kind: "guide", page: "" })));
  expect(searchSections("set a password")[0]?.url).toBe("login");
});

const searchSite = createSearch(
  JSON.parse(readFileSync(new URL("../dist/docs/search.json", import.meta.url), "utf8")),
);

test.each([
  ["getting started", "docs/quickstart.html"],
  ["glossary", "docs/concepts.html"],
  ["what is a revision", "docs/concepts.html#revision"],
  ["what is linearizable", "docs/concepts.html#linearizable"],
  ["split brain", "docs/concepts.html#split-brain"],
  ["qourum", "docs/concepts.html#quorum"],
  ["how do I reproduce a failure", "docs/concepts.html#seed"],
  ["distributed lock", "docs/concepts.html#lease"],
  ["how do I kill the leader in a test", "docs/reference/etcdtest.html#kill-or-crash"],
  ["crash the leader in a test", "docs/reference/etcdtest.html#kill-or-crash"],
  ["python", "docs/test/any-language.html"],
  ["back up", "docs/serve/serve.html"],
  ["add a member", "lessons/11-"],
  ["required revision has been compacted", "questions/compacted.html"],
  ["why an odd number of members", "questions/odd.html"],
  ["ABA problem", "lessons/cas-2-"],
  ["vote not persisted", "bugs/vote-not-persisted.html"],
])("on the site, one of the first three results for %j is %s", (query, url) => {
  const firstThree = searchSite(query).slice(0, 3);
  expect(firstThree.map((result) => result.url).join(" ")).toContain(url);
});

test.each([
  ["what is raft", "docs/concepts.html#raft"],
  ["What's etcd?", "docs/index.html"],
  ["what is a leader", "docs/concepts.html#log-and-commit"],
  ["what is a transaction", "docs/concepts.html#compare-and-swap"],
  ["what is compaction", "docs/concepts.html#revision"],
  ["how do I take a lock", "docs/learn/terminal.html#take-a-lock"],
  ["export my keys", "docs/learn/terminal.html#back-up"],
  ["how many nodes do I need", "docs/concepts.html#how-many-members"],
  ["how to list all keys", "docs/learn/tutorials.html#read-keys-by-prefix"],
  ["how do I delete a key", "docs/learn/terminal.html#read-or-delete-a-key"],
  ["list all keys", "docs/learn/tutorials.html#read-keys-by-prefix"],
  ["how do I install it", "docs/install.html"],
  ["store data in the browser", "docs/javascript/browser.html"],
  ["set a password", "docs/serve/auth.html"],
  ["make a key expire", "docs/serve/embed.html#let-keys-expire"],
  ["how do I share a run", "docs/learn/playground.html#share"],
  ["restore from a backup", "docs/serve/serve.html#back-up-and-restore"],
])("on the site, the first result for %j is %s", (query, url) => {
  expect(searchSite(query)[0]?.url).toContain(url);
});

test("a node that is added or removed is a member, but a single node isn't", () => {
  expect(searchSite("remove a node")).toEqual(searchSite("remove a member"));
  expect(searchSite("adding nodes")).toEqual(searchSite("adding members"));
  expect(searchSite("single node")[0]?.heading).toMatch(/node/i);
});
