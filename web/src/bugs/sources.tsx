import type { Bug } from "../engine/bugs";

/** Renders "Reported in …", with links to the reports of a known bug. */
export function Sources({ sources }: { sources: Bug["sources"] }) {
  return (
    <>
      Reported in{" "}
      {sources.map(({ name, url }, i) => (
        <span key={name}>
          {i > 0 && " and "}
          {url === "" ? (
            name
          ) : (
            <a href={url} target="_blank" rel="noreferrer">
              {name}
            </a>
          )}
        </span>
      ))}
      .
    </>
  );
}
