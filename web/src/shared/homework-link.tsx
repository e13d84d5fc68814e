// A link that mail has damaged must never open a different task, because the student would solve it and get no marks.
import { MessagePage } from "./message-page";

/**
 * Whether a link was meant to open homework but has no valid seed. Besides the seed itself, the parameter's name can be
 * cut off ("homew") or escaped ("amp;homework"). The seed may begin with `prefix`.
 */
export function hasDamagedSeed(link: URLSearchParams, prefix = ""): boolean {
  const seed = RegExp(`^(${prefix})?[1-9]\\d{0,8}$`);
  return [...link].some(([name, value]) =>
    name === "homework"
      ? !seed.test(value)
      : name.includes("homework") || (name !== "" && "homework".startsWith(name)),
  );
}

/** The page that replaces a task whose link is damaged. */
export function DamagedLink() {
  return (
    <MessagePage>
      <div role="alert">
        <h1>This link is damaged or outdated</h1>
        <p>
          We can’t tell which task it should open. Check that you copied the whole link and no punctuation
          after it, or ask your instructor for a new link.
        </p>
      </div>
    </MessagePage>
  );
}
