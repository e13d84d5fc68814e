import type { Bug } from "../engine/bugs";

/** Where a bug occurred or was reported, with links. */
export function Sources({ of: sources }: { of: Bug["sources"] }) {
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
