import type { ComponentChildren } from "preact";

interface SectionProps {
  /** The use that the section is about, and what it claims. */
  topic: string;
  claim: string;
  id?: string;
  children: ComponentChildren;
  /** If set, it stands beside the text. */
  aside?: ComponentChildren;
}

export function Section({ topic, claim, id, children, aside }: SectionProps) {
  return (
    <section class={aside ? "use beside" : "use"} id={id}>
      <div>
        <p class="topic">{topic}</p>
        <h2>{claim}</h2>
        {children}
      </div>
      {aside}
    </section>
  );
}

/** The links that end a section, by their text. Those whose URL is "" are left out. */
export function NextSteps({ links }: { links: Record<string, string> }) {
  return (
    <p class="next-steps">
      {Object.entries(links).map(
        ([text, url]) =>
          url && (
            <a key={text} href={url}>
              {text}&nbsp;→
            </a>
          ),
      )}
    </p>
  );
}
