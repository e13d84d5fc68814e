import type { ComponentChild } from "preact";
import { lunchKey, type Member, type Pair } from "../../engine/play";
import { px } from "../geometry";
import { termClass } from "../term";
import { Pill, sizeOf, translate } from "./arrows";
import { dishes } from "./drawings";
import { MemberShape } from "./member";
import type { Shape } from "./routes";
import { fittingLabel, measure, shorten } from "./svg-signs";

const smallFontOf = ({ width }: Shape) => Math.max(11, (width / 2) * 0.23);

/** Returns the place of the sign that a member shows during an fsync. */
export function savingSignOf(member: Shape): Shape {
  return { x: member.x, y: member.y + member.width / 2, ...sizeOf(["saving"], smallFontOf(member)) };
}

/** A member with what the lesson has introduced: its lunch, its term, and a dot for each vote or copy. */
export function SceneMember(props: { member: Member; shape: Shape; voters: number; prefersDish?: boolean }) {
  const { member, shape, voters, prefersDish } = props;
  const { name, role, term, pair, votes } = member;
  const tally = member.tally ?? (votes ? { count: votes, voters } : undefined);
  const radius = shape.width / 2;
  const small = smallFontOf(shape);
  const rows: { height: number; content: ComponentChild }[] = [];
  const addText = (text: string, size: number, weight: number) =>
    rows.push({
      height: size * 1.18,
      content: (
        <text y={px(size * 0.36)} font-size={px(size)} font-weight={weight}>
          {text}
        </text>
      ),
    });

  // Without its term, a stale leader would look like the real one. If that can't have a row, it follows the name.
  const hasTermRow = radius >= (pair || tally ? 29 : 23);
  const title = term && !hasTermRow && radius >= 20 ? `${name} t${term}` : name;
  addText(title, title === name ? Math.max(12, radius * (pair ? 0.26 : 0.36)) : 11, 700);
  const dish = pair && dishOf(pair);
  // The dots take the place of the value, unless the member is large enough for both.
  const showsValue = pair && radius >= (tally ? 42 : 20) && !votes;
  if (dish && showsValue && (prefersDish || radius >= (term ? 54 : 36))) {
    const fullScale = radius / (prefersDish ? 58 : term ? 80 : 66);
    const scale = tally ? fullScale * 0.75 : fullScale;
    rows.push({
      height: 33 * scale,
      content: (
        <g class="f-dish" transform={`scale(${px(scale)})`}>
          {dish()}
        </g>
      ),
    });
  }
  if (showsValue && !(dish && prefersDish)) {
    const size = Math.max(11.5, radius * 0.27);
    addText(
      labelOf(pair, size, radius * (radius < 29 ? 1.48 : radius < 42 ? 1.8 : 1.6)),
      size,
      pair.isMissing ? 450 : 700,
    );
  }
  if (term && hasTermRow) addText(`term ${term}`, small, 450);
  if (role === "down" && radius >= 20) addText("down", small, 450);
  if (tally) {
    const pitch = Math.min(small, (radius * (member.tally ? 1.05 : 0.95)) / tally.voters);
    rows.push({ height: pitch * 1.3, content: <Dots {...tally} pitch={pitch} /> });
  }

  const heightOf = (count: number) => rows.slice(0, count).reduce((sum, row) => sum + row.height, 0);
  const timer = role === "down" ? 0 : 1 - (member.elapsed ?? 0) / 100;
  return (
    <MemberShape role={role} at={shape} radius={radius} timer={timer} highlighted={member.marked ?? false}>
      {rows.map((row, i) => (
        <g key={i} transform={translate({ x: 0, y: heightOf(i) + (row.height - heightOf(rows.length)) / 2 })}>
          {row.content}
        </g>
      ))}
      {member.isSaving && (
        <g class="f-saving" transform={translate({ x: 0, y: radius })}>
          <Pill lines={["saving"]} size={small} />
        </g>
      )}
    </MemberShape>
  );
}

/** A dot for each voter, filled if it has agreed. If `quorum` is set, a bar follows that many dots. */
function Dots(props: { count: number; voters: number; quorum?: number; pitch: number }) {
  const { count, voters, quorum = voters, pitch } = props;
  const gap = quorum < voters ? pitch * 0.4 : 0;
  const xOf = (i: number) => (i - (voters - 1) / 2) * pitch + (i < quorum ? -gap : gap) / 2;
  const barX = (xOf(quorum - 1) + xOf(quorum)) / 2;
  return (
    <>
      {Array.from({ length: voters }, (_, i) => (
        <circle key={i} class={i < count ? "f-vote on" : "f-vote"} cx={px(xOf(i))} r={px(pitch * 0.36)} />
      ))}
      {gap > 0 && <path class="f-vote" d={`M${px(barX)} ${px(-pitch * 0.6)}v${px(pitch * 1.2)}`} />}
    </>
  );
}

/** Returns "x = 19", or only the value if that is too long, or else its beginning. */
function labelOf({ text, value = "none" }: Pair, size: number, width: number): string {
  return measure(text, size) <= width ? text : shorten(value, size, width);
}

function dishOf({ key, value = "" }: Pair) {
  return key === lunchKey && Object.hasOwn(dishes, value) ? dishes[value] : undefined;
}

/** The colours of the terms, without the red one, which would look like harm. */
const hues = [0, 1, 2, 3, 5];

/** Returns the CSS class for the color that a SceneLog gives a term. */
export const sceneTermClass = (term = 1) => termClass(hues[term % hues.length] ?? 1);

interface SceneLogProps {
  member: Member;
  indexes: readonly number[];
  box: Shape;
  size: number;
  /** A row of a table begins with the member's name, and has a single line for each entry. */
  isRow: boolean;
}

/** A log. The colour of an entry is its term, and a dashed border means that it is not known to be committed. */
export function SceneLog({ member, indexes, box, size, isRow }: SceneLogProps) {
  const indent = isRow ? size * 1.7 : 0;
  const pitch = (box.width - indent) / indexes.length;
  const font = Math.max(11, Math.min(size, pitch / (isRow ? 9 : 5.4)));
  const { snapshotIndex = 0 } = member;
  const replaced = indexes.filter(
    (i) => i <= snapshotIndex && !member.log?.some((e) => e.index === i),
  ).length;
  return (
    <g class="f-log" font-size={px(font)} transform={translate({ x: box.x - box.width / 2, y: box.y })}>
      {isRow && (
        <text class="f-start" y={px(font * 0.36)} font-weight="700">
          {member.name}
        </text>
      )}
      {replaced > 0 && (
        <g class="f-slot snapshot" transform={translate({ x: indent + (pitch * replaced) / 2, y: 0 })}>
          <SlotBox width={pitch * replaced} height={box.height} />
          <text y={px(font * 0.36)}>
            {fittingLabel([`result of #1 to #${snapshotIndex}`, "result"], font, pitch * replaced)}
          </text>
        </g>
      )}
      {indexes.map((index, i) => {
        if (i < replaced) return null;
        const entry = member.log?.find((e) => e.index === index);
        const { term, missed, tentative } = entry ?? {};
        const label = (entry?.label ?? "").padEnd(5); // so that short labels are abbreviated like the others
        const plain = [`#${index} ${label}`, label];
        const withTerm = [`${plain[0]} · term ${term}`, `${label} · term ${term}`, `${label} t${term}`];
        if (index !== i + 1) withTerm.splice(1, 1, `${plain[0]} t${term}`, `#${index} t${term}`); // it can't be counted
        const hasTermLine = term && !isRow;
        const kind = !entry
          ? "empty"
          : missed
            ? "missed"
            : `${sceneTermClass(term)}${tentative ? " tentative" : ""}`;
        return (
          <g
            key={index}
            class={`f-slot ${kind}`}
            transform={translate({ x: indent + pitch * (i + 0.5), y: 0 })}
          >
            <SlotBox width={pitch} height={box.height} />
            <text y={px(font * 0.36 - (hasTermLine ? 8 : 0))}>
              {fittingLabel(term && isRow ? [...withTerm, label] : plain, font, pitch)}
            </text>
            {index > (indexes[i - 1] ?? index) + 1 && (
              <path class="f-gap" d={`M${px(-pitch / 2)} ${px(-box.height / 2 - 1)}v${px(box.height + 2)}`} />
            )}
            {hasTermLine && (
              <text y="14" font-size="12.5" font-weight="450">
                term {term}
              </text>
            )}
          </g>
        );
      })}
    </g>
  );
}

function SlotBox({ width, height }: { width: number; height: number }) {
  return (
    <rect x={px(1.5 - width / 2)} y={px(-height / 2)} width={px(width - 3)} height={px(height)} rx="6" />
  );
}
