import { BugPicture } from "../bugs/picture";
import { groups, type Narrative, narratives } from "../bugs/texts";
import type { Page } from "../engine/bug-page";
import { sources } from "../engine/sources";
import { pageUrl } from "../shared/site";

/** The pages of the bugs that illustrate the symptoms, one for each. */
const covers = import.meta.glob<Page>(
  "../../engine/bugs/{vote-not-persisted,heartbeat-truncates,torn-tail-rejected,prev-term-unchecked,local-leader-read}.json",
  { import: "default", eager: true },
);

const coverOf = (bug: Narrative) => covers[`../../engine/bugs/${bug.name}.json`];

export function KnownBugs() {
  const reported = narratives.filter(({ name }) => sources[name]?.some((source) => source.same));
  return (
    <section id="bugs">
      <h2>Known bugs</h2>
      <p class="lede">
        Here are {narratives.length} ways to get Raft or its clients wrong. Other projects have reported{" "}
        {reported.length} of them.
      </p>
      <div class="symptoms">
        {groups.map(({ title, bugs }) => (
          <Symptom key={title} title={title} bugs={bugs} />
        ))}
      </div>
    </section>
  );
}

function Symptom({ title, bugs }: { title: string; bugs: Narrative[] }) {
  const cover = bugs.map(coverOf).find(Boolean);
  return (
    <details>
      <summary>
        {cover && <BugPicture page={cover} />}
        <span>
          <b>{title}</b> {cover?.title} and {bugs.length - 1} more
        </span>
      </summary>
      <ul class="links columns">
        {bugs.map((bug) => (
          <li key={bug.name}>
            <a href={pageUrl("bugs", bug.name)}>{bug.title}</a> <span>{bug.summary}</span>
            <small>{sources[bug.name]?.map((source) => source.name).join(" · ")}</small>
          </li>
        ))}
      </ul>
    </details>
  );
}
