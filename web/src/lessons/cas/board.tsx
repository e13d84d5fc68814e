// The figure of a level: the store, the messages, and the people whose cards the learner taps.
import { Fragment } from "preact";
import type { Message, Person } from "../../engine/exercise";
import { Face } from "../../shared/figure/drawings";
import { Icon } from "../../shared/figure/targets";
import { hintedMove, type Level } from "./level";
import { Store } from "./store";

/** A card has room for this many requests. A longer program scrolls along. */
const maxRows = 4;

export function Board({ level }: { level: Level }) {
  const { figure, place, holds } = level;
  // A new key restarts the animations.
  const moment = String(place.moves);
  const rows = Math.min(maxRows, Math.max(...figure.people.map((p) => p.rows?.length ?? 0)));
  return (
    <div class={`c-board${holds ? " holds" : ""}`} data-rows={rows}>
      <Store key={moment} figure={figure} />
      <div class="c-air" key={`air ${moment}`}>
        {figure.people.map((person, i) => (
          <Fragment key={person.name}>
            <Messages person={person} side={Math.sign(2 * i + 1 - figure.people.length)} />
            {i === 0 && <Delayed level={level} />}
          </Fragment>
        ))}
      </div>
      <div class="c-people">
        {figure.people.map((person) => (
          <Card key={person.name} person={person} level={level} />
        ))}
      </div>
    </div>
  );
}

/** The arrows between a person and the store. `side` is -1 on the left, and 1 on the right. */
function Messages({ person: { request, response, ttl, mood }, side }: { person: Person; side: number }) {
  const keepsAlive = ttl && mood !== "paused" && mood !== "crashed";
  return (
    <div class={`c-lane${side > 0 ? " right" : side < 0 ? " left" : ""}`}>
      {request && <Arrow message={request} kind="up" />}
      {response && <Arrow message={response} kind="down" />}
      {keepsAlive && <Arrow message={{ text: "keep-alive", tone: "" }} kind="up beat" />}
      {!request && !response && !keepsAlive && (
        <p class="c-arrow idle">
          <i />
        </p>
      )}
    </div>
  );
}

function Arrow({ message: { text, tone, isLost }, kind }: { message: Message; kind: string }) {
  return (
    <p class={`c-arrow ${kind} ${isLost ? "lost" : tone}`}>
      <i />
      <span>{text}</span>
    </p>
  );
}

/** Returns the attributes of the button for a move, which is undefined while it is impossible. */
function buttonFor(level: Level, move: string | undefined) {
  const isPossible = move && level.isOwnTurn;
  return {
    "data-move": isPossible ? move : undefined,
    "data-hinted": isPossible && move === hintedMove(level) ? "" : undefined,
    "aria-disabled": !isPossible,
    onClick: () => isPossible && level.move(move),
  };
}

function Delayed({ level }: { level: Level }) {
  return (
    <>
      {level.figure.people.map(({ name, delayed }) =>
        delayed?.map(({ label, move }, i) => (
          <button key={name + i} type="button" class="c-delayed" {...buttonFor(level, move)}>
            <b>{level.isOwnTurn ? `Deliver ${name}’s` : `Stuck: ${name}’s`}</b> {label}
          </button>
        )),
      )}
    </>
  );
}

function Card({
  person: { name, caption, mood, rows = [], faults },
  level,
}: {
  person: Person;
  level: Level;
}) {
  const next = rows.find((row) => row.move);
  const focus = next ? rows.indexOf(next) : rows.findLastIndex((row) => row.outcome);
  const first = Math.max(0, Math.min(focus - 2, rows.length - maxRows));
  return (
    <section class="c-person" aria-label={name}>
      <div class={`c-card ${mood}`}>
        <p class="c-who">
          <Face mood={mood} />
          <span>
            <b>{name}</b> {caption}
          </span>
        </p>
        {rows.slice(first, first + maxRows).map((row, i) => (
          <p
            key={i}
            class={`c-row${row === next && level.isOwnTurn ? " next" : row.outcome ? "" : " unsent"}`}
          >
            <span>{row.label}</span>
            {row === next && level.isOwnTurn && <Icon name="write" />}
            {row.outcome && <b class={row.outcome.tone}>{row.outcome.text}</b>}
          </p>
        ))}
        {/* One button covers the whole card, so that it keeps the focus from request to request. */}
        {level.isOwnTurn && (
          <button
            key="send"
            type="button"
            aria-label={`${name}: ${next?.label ?? "nothing to send"}`}
            {...buttonFor(level, next?.move)}
          />
        )}
      </div>
      {faults && (
        <div class="c-faults">
          {level.isOwnTurn &&
            faults.map(({ label, move }) => (
              <button key={label} type="button" aria-label={`${name}: ${label}`} {...buttonFor(level, move)}>
                {label}
              </button>
            ))}
        </div>
      )}
    </section>
  );
}
