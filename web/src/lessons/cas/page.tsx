import { EmbedButton } from "../../shared/embed-button";
import { Marked } from "../../shared/prose";
import { casTrack, formatPosition } from "../course";
import { Frame } from "../frame";
import { SavedPlaces } from "../saved-place";
import { Strip } from "../strip";
import { actionsOf, backOf, presenterAction } from "./actions";
import { Board } from "./board";
import { type Level, type LevelProps, useLevel } from "./level";
import { Names } from "./names";
import { formatPlace } from "./place";
import { Repair } from "./repair";
import { Attack, Dare } from "./story";

const stories = { dare: Dare, repair: Repair, attack: Attack, named: Names };

/** A compare-and-swap level: break a program, repair it, and watch the search attack. An exercise skips the first. */
export function TaskPage(props: LevelProps) {
  const level = useLevel(props);
  const { name, text, place } = level;
  const entry = casTrack.entries.find((e) => e.name === name);
  const isNamed = place.phase === "named";
  const isPlaying = place.phase === "dare" || place.phase === "attack";
  const hasNews = level.hasHint || level.problem || (isPlaying && place.moves.length > 0);

  const Story = stories[place.phase];
  const [sentence, tone] = keyOf(level);
  return (
    <Frame
      position={entry ? formatPosition(casTrack, entry) : "Transaction exercise"}
      title={isNamed && text.invents ? `You just invented ${text.invents}` : text.title}
      controls={
        <EmbedButton key={formatPlace(place)} title={text.title} label="Embed" state={formatPlace(place)} />
      }
      actions={actionsOf(level)}
      next={presenterAction(level)}
      back={backOf(level)}
      keySentence={[
        <span key="sentence">
          <Marked text={sentence} />
        </span>,
        tone,
      ]}
      figure={<Board level={level} />}
      stageClass={`cas ${place.phase}${isPlaying ? "" : " brief"}`}
      strip={entry && <Strip track={casTrack} current={entry} isSolved={isNamed} />}
      attention={hasNews ? "end" : "start"}
      changes={[place.phase, place.moves.length, level.hintCount]}
    >
      <Story level={level} />
      {level.problem && <p role="alert">That didn’t work: {level.problem}.</p>}
      <SavedPlaces saved={props.saved} shown={formatPlace(place)} />
    </Frame>
  );
}

/** Returns the sentence above the figure, and its class. */
function keyOf({ text, place, view, holds, progress }: Level): [string, string] {
  if (place.phase === "repair") {
    if (progress) return [`Searching: ${progress}`, "open"];
    return view?.harm
      ? [`Last run: ${view.harm.headline}`, "bad"]
      : ["Does your fix hold in every order?", ""];
  }
  if (view?.harm) return [view.harm.headline, "bad"];
  if (!view || place.phase === "dare") return [text.dare, ""];
  if (holds) return [`${view.result.headline} ${text.dare && text.rules[0]}`, "good"];
  if (!view.counterexample) return [view.result.headline, "open"];

  const count = place.moves.length + view.counterexample.length;
  return [`Castaway breaks your fix in ${count} ${count === 1 ? "move" : "moves"}.`, ""];
}
