import { pageUrl } from "./site";

/** A word of a verdict: a result or a property. If it is about linearizability, it links to the lesson on that. */
export function TermLink({ term }: { term: string }) {
  if (!/^linearizab/i.test(term)) return <>{term}</>;
  return (
    <a class="term-link" href={pageUrl("lessons", "cas-9-be-the-checker")} title="Lesson: Be the checker">
      {term}
    </a>
  );
}
