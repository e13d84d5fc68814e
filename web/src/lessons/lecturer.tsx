import { InlineText } from "../shared/prose";
import type { LessonText } from "./text-types";

/** A collapsed section with the lesson's teaching notes. */
export function LecturerNotes({ text }: { text: Pick<LessonText, "notes"> }) {
  return (
    <details class="notes lecturer">
      <summary>For the lecturer</summary>
      <dl>
        {text.notes.map(({ label, text: spans }) => (
          <div key={label}>
            <dt>{label}</dt>
            <dd>
              <InlineText spans={spans} />
            </dd>
          </div>
        ))}
      </dl>
    </details>
  );
}
