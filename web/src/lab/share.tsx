import { useRef, useState } from "preact/hooks";
import { copyToClipboard, downloadBlob, downloadText } from "../shared/download";
import { exportPng, exportSvg } from "../shared/export-image";
import type { Player } from "../shared/player";
import { formatSeconds } from "../shared/time";
import { Item, type Items, openMenu } from "./menu";
import { questions } from "./questions";
import { currentVisit } from "./saved-visit";
import { draft, onStage, view } from "./state";
import { isShown, urlParams } from "./url-params";

/** Opens the menu with a link to this moment of the run. */
export async function openShareMenu(player: Player, element?: Element): Promise<void> {
  const { link, problem } = await player.send({ kind: "share" });
  const time = player.frame.value?.time ?? 0;
  const picture = document.querySelector<SVGSVGElement>(".stage .f-scene > svg");
  const isRewound = player.frame.value?.story.at(-1)?.isFuture;
  const laterActions = isRewound ? "includes the actions after this moment" : undefined;
  const items: Items = [
    isShown("Scenario") && {
      label: "Save as a scenario",
      hint: shownDraft() ? "includes edits you haven’t run yet" : (laterActions ?? "for castaway run"),
      run: () => saveText(player, "scenario"),
      separator: true,
    },
    { label: "Save the history", hint: "for castaway check", run: () => saveText(player, "export") },
    picture !== null && {
      label: "Save the picture as SVG",
      run: () => downloadText("castaway.svg", exportSvg(picture), "image/svg+xml"),
    },
    picture !== null && {
      label: "Save the picture as PNG",
      run: async () => downloadBlob("castaway.png", await exportPng(2, picture)),
    },
  ];
  const visit = currentVisit(player);
  const question = visit?.isChanged ? undefined : questions.find((q) => q.scenario === visit?.origin);
  const content = link ? (
    <LinkForm link={link} time={time} question={question?.name} />
  ) : (
    <p class="problem">{problem?.text}</p>
  );
  openMenu({ title: "Share this run", content, items }, element);
}

/** Returns the text that hasn't been run, if it's on the screen. */
const shownDraft = () => (view.value === "Scenario" ? draft.value : null);

/** Downloads the history or the scenario. In the Scenario view, that is the editor's text. */
export async function saveText(player: Player, kind: "scenario" | "export"): Promise<void> {
  const { text } = (kind === "scenario" && shownDraft()) || (await player.request({ kind }));
  if (text) downloadText(kind === "export" ? "history.jsonl" : "run.scenario", text);
}

/** The parts that an embedded lab can have, by their names in its address. */
const embeddable = {
  cluster: "diagram",
  console: "story",
  timeline: "controls",
  logs: "logs",
  store: "store",
  verdict: "verdict",
  rules: "rules",
};

/** `question` is the name of the one that the run plays, unless the visitor has changed that. */
function LinkForm({ link, time, question }: { link: string; time: number; question: string | undefined }) {
  const [chosen, setChosen] = useState(["cluster", "console", "timeline", urlParams.hideScenario && "hide"]);
  const has = (name: string) => chosen.includes(name);
  const choice = ([name = "", label]: string[]) => (
    <label key={name}>
      <input
        type="checkbox"
        checked={has(name)}
        onChange={() => setChosen(has(name) ? chosen.filter((c) => c !== name) : [...chosen, name])}
      />{" "}
      {label}
    </label>
  );

  // A question plays from its start unless its link has a time.
  const address = question
    ? shareUrl(`#q=${question}`, has("start") ? null : time, has("hide"))
    : shareUrl(link, has("start") ? 0 : time, has("hide"));
  const url = onStage.value === "Logs" ? `${address}&stage=logs` : address;
  const source = `${url}&embed=${Object.keys(embeddable).filter(has)}`.replaceAll("&", "&amp;");
  const code = `<iframe src="${source}" title="Castaway" width="1200" height="640" style="border: 0"></iframe>`;
  return (
    <div class="link-form">
      <CopyField
        text={has("embed") ? code : url}
        label={has("embed") ? "Copy the code" : "Copy the link"}
        hint="it contains the whole run"
      />
      <p>
        {[
          ["start", "open at the start"],
          ["hide", "hide the scenario"],
          ["embed", "embed it in a page"],
        ].map(choice)}
      </p>
      {has("embed") && <p>{Object.entries(embeddable).map(choice)}</p>}
    </div>
  );
}

/** Shows a link, followed by a menu item that copies it. */
export function CopyField({ text, label, hint }: { text: string; label: string; hint: string }) {
  const field = useRef<HTMLTextAreaElement>(null);
  const [result, setResult] = useState("");
  const copy = async () => setResult(await copyToClipboard(text, field.current));
  return (
    <>
      <textarea
        ref={field}
        class="link"
        aria-label="Link"
        readOnly
        rows={3}
        value={text}
        onFocus={(event) => event.currentTarget.select()}
      />
      <Item item={{ label, hint, icon: "join", run: copy }} onPick={copy} />
      <p role="status">{result}</p>
    </>
  );
}

/**
 * Returns the shareable URL for `link`, which encodes a simulation run. Playback opens at `startTime`, in
 * simulated nanoseconds, unless that is null. If `hide` is set, recipients don't see the scenario's text.
 */
export function shareUrl(link: string, startTime: number | null, hide: boolean): string {
  const { origin, pathname, protocol, href } = location;
  const page = protocol === "file:" ? href.replace(/[?#].*$/, "") : `${origin}${pathname}`;
  const fragment = link.replace(/^[^#]*/, "");
  return [
    `${page}${fragment}`,
    ...(startTime === null ? [] : [`at=${formatSeconds(startTime)}`]),
    ...(hide ? ["hide=scenario"] : []),
  ].join("&");
}
