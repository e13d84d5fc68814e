import type { ComponentChild } from "preact";
import type { Figure, Key, Picture, Revision } from "../../engine/exercise";
import { Drawing, dishes } from "../../shared/figure/drawings";

const steam = (
  <path d="M-7-6q-3-3 0-5t0-5M0-6q-3-3 0-5t0-5M7-6q-3-3 0-5t0-5" fill="none" stroke="var(--edge)" />
);
const soup = (
  <>
    <path d="M-16-1H16Q15 12 6 14H-6Q-15 12-16-1z" fill="#f0b5ad" />
    {steam}
  </>
);

const pictures: Record<Picture, (key: Key) => ComponentChild> = {
  dish: ({ value }) => (Object.hasOwn(dishes, value) ? dishes[value]?.() : value === "soup" && soup),
  slices: () => null,
  // The milk that nobody has written is the old one.
  jug: ({ value, writer }) => (
    <>
      <path d="M8-8q9 0 8 7t-6 8" fill="none" stroke="var(--ink)" stroke-width="2.2" />
      <path d="M-14-15H7L11 13q0 3-3 3H-10q-3 0-3-3L-9-9z" fill="#bcd7e8" />
      {value === "milk" && (
        <path d="M-9.7-5H8.4L11 13q0 3-3 3H-10q-3 0-3-3z" fill={writer ? "#fff" : "#d3dc8a"} />
      )}
    </>
  ),
  coins: () =>
    [8, 1, -6].map((y) => (
      <g key={y} fill="#f2c14c">
        <path d={`M-13 ${y}v4a13 5 0 0 0 26 0v-4`} />
        <ellipse cy={y} rx="13" ry="5" />
      </g>
    )),
  receipt: () => <path d="M-11-15H11V15l-5.5-3L0 15l-5.5-3-5.5 3zM-6-8H6M-6-2H6M-6 4H1" fill="#fff" />,
  phone: () => (
    <>
      <rect x="-10" y="-16" width="20" height="32" rx="4" fill="#5b6675" />
      <rect x="-7" y="-12" width="14" height="21" rx="1" fill="#a9ddd3" />
    </>
  ),
  lock: ({ exists }) => (
    <>
      <path
        d={exists ? "M-7-2v-6a7 7 0 0 1 14 0v6" : "M-7-2v-8a7 7 0 0 1 14-1"}
        fill="none"
        stroke="var(--ink)"
        stroke-width="2.4"
      />
      <rect x="-12" y="-2" width="24" height="18" rx="4" fill="#f2b24c" />
      <path d="M0 4v6" stroke-width="3" />
    </>
  ),
};

export function KeyPicture({ pair }: { pair: Key }) {
  const picture = pair.picture && pictures[pair.picture](pair);
  return picture ? <Drawing>{picture}</Drawing> : null;
}

const maxSlices = 5;

/** A slice for each pizza, named after the last person who wrote its number, and a missing one for whoever is harmed. */
export function Slices({
  pair,
  figure,
  readAt,
}: {
  pair: Key;
  figure: Figure;
  readAt: Revision | undefined;
}) {
  const count = Number(pair.value);
  if (!(count >= 0 && count <= maxSlices)) return null;

  const versions = (figure.revisions ?? []).flatMap((r) =>
    readAt && r.number > readAt.number ? [] : (r.keys ?? []),
  );
  const ownerOf = (n: number) =>
    versions.findLast((k) => k.key === pair.key && k.value === String(n))?.writer;
  const hungry = !readAt && figure.people.find((p) => p.mood === "harmed");
  const slice = <Drawing>{dishes.pizza?.()}</Drawing>;
  return (
    <div class="c-slices" aria-hidden="true">
      {Array.from({ length: count }, (_, i) => (
        <span key={i}>
          {slice}
          {ownerOf(i + 1) ?? "\u00a0"}
        </span>
      ))}
      {hungry && (
        <span class="bad">
          {slice}
          {hungry.name}
        </span>
      )}
    </div>
  );
}
