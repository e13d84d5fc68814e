import { useEffect, useState } from "preact/hooks";

/**
 * Asks an engine for the outline of each scenario, since only Go can read one. The result lacks a scenario until the
 * engine has responded, and maps it to undefined if it's invalid.
 */
export function useOutlines<Outline>(
  scenarios: string[],
  ask: (command: { kind: "outline"; text: string }) => Promise<{ outline?: Outline }>,
): ReadonlyMap<string, Outline | undefined> {
  const [outlines, setOutlines] = useState(new Map<string, Outline | undefined>());
  const missing = scenarios.find((text) => !outlines.has(text));
  useEffect(() => {
    if (missing === undefined) return;
    void ask({ kind: "outline", text: missing }).then(({ outline }) =>
      setOutlines((known) =>
        new Map([...known].filter(([text]) => scenarios.includes(text))).set(missing, outline),
      ),
    );
  }, [missing]);
  return outlines;
}
