import { type Source, sources } from "../engine/sources";

const label = (source: Source) => (source.same ? "Same bug" : "Related");

/** The reports behind a known bug. Each says whether it describes the same bug, or how it differs. */
export function Sources({ bug }: { bug: string }) {
  return (
    <section class="sources" aria-labelledby="sources-title">
      <h2 id="sources-title">In other projects</h2>
      <ul>
        {sources[bug]?.map((source) => (
          <li key={source.url}>
            <b class={source.same ? "same" : undefined}>{label(source)}</b>
            <p>
              <a href={source.url} target="_blank" rel="noreferrer">
                {source.name}
              </a>
              . {source.note}
            </p>
          </li>
        ))}
      </ul>
    </section>
  );
}
