import { useComputed } from "@preact/signals";
import { useEffect, useState } from "preact/hooks";
import { EngineStopped } from "../shared/engine-stopped";
import { classes } from "../shared/figure/logs";
import { downloadProgress } from "../shared/loading";
import { type Player, useFrame, waitsAtStop } from "../shared/player";
import { SiteFooter } from "../shared/site-header";
import { useMediaQuery } from "../shared/size";
import { screenBlanked } from "../shared/theme";
import { CommandLine } from "./command-line";
import { Controls, Offers, UndoButton } from "./controls";
import { DropZone } from "./drop-zone";
import { ScenarioEditor } from "./editor";
import { keepFocus } from "./focus";
import { Header, PhoneTabs, ViewTabs } from "./header";
import { lazy } from "./lazy";
import { Loading } from "./loading";
import { LogTablePane } from "./log-table";
import { Menu } from "./menu";
import { clearAddress, openExample, returnToRun } from "./open";
import { ClusterPane, LogsPane, MembersPane, StatusBar, StorePane } from "./panes";
import { questions } from "./questions";
import { Rules, RulesButton, showsRules, Weakness } from "./rules";
import { previousVisit, setVisitAside } from "./saved-visit";
import { SpaceTime } from "./spacetime";
import { Stage } from "./stage";
import { draft, onStage, pane, phoneQuery, view } from "./state";
import { Announcer, Story } from "./story";
import { Task } from "./task";
import { isShown, urlParams } from "./url-params";

const ManyRuns = lazy(async () => (await import("./many-runs/many-runs")).ManyRuns);

export function App({ player }: { player: Player }) {
  const hasRun = useComputed(() => player.frame.value !== null).value;
  useEffect(keepFocus, []);
  const startAgain = () => {
    setVisitAside();
    clearAddress();
    location.reload();
  };
  return (
    <>
      {hasRun ? (
        <Lab player={player} />
      ) : (
        <Loading question={questions.find((q) => q.name === urlParams.question)} />
      )}
      {!urlParams.embed && <SiteFooter />}
      {!hasRun && <Notices player={player} />}
      <EngineStopped player={player} onRestart={startAgain} />
      <DropZone player={player} />
      <Menu player={player} />
      {screenBlanked.value && <div class="blank" />}
    </>
  );
}

function Lab({ player }: { player: Player }) {
  const { embed } = urlParams;
  const hasTabs = useMediaQuery(phoneQuery) && !embed;
  const current = view.value;
  /** Whether a part is on the screen now. */
  const shows = (part: typeof pane.value) =>
    isShown(part) && (!hasTabs || (current === "Cluster" && pane.value === part));
  const hasSecondPane = shows("Store") || (embed !== null && isShown("Requests"));
  const canSwap = current === "Cluster" && isShown(onStage.value) && isShown("Figure");
  const staged = canSwap ? onStage.value : "Cluster";
  const hasTitle = !hasTabs && !embed;
  const hasStory = isShown("Story") && current !== "Many runs";
  const hasStatusBar = current === "Cluster" || current === "Members";
  // A phone has a tab for the rules instead of a button, and an embedded lab shows the parts that it was asked for.
  const hasRules = current !== "Many runs" && shows("Rules") && (showsRules.value || !hasTitle);

  return (
    <div class={classes("lab", !hasStory && "wide", embed !== null && "embedded")}>
      {!embed && <Header player={player} hasTools={!hasTabs} />}
      <main class={current === "Many runs" ? "many-runs" : undefined}>
        {embed && <ViewTabs />}
        {current === "Many runs" ? (
          <ManyRuns player={player} />
        ) : (
          <Headline player={player} hasTitle={hasTitle} />
        )}
        {current === "Space-time" && <SpaceTime player={player} />}
        {current === "Scenario" && <ScenarioEditor player={player} />}
        {hasStatusBar && (
          <>
            {staged === "Cluster" && isShown("Figure") && <Stage player={player} />}
            {staged === "Logs" && <LogTablePane player={player} />}
            {staged === "Store" && <StorePane player={player} isLarge />}
            <StatusBar player={player}>{hasTitle && <RulesButton player={player} />}</StatusBar>
            <div class="lower">
              {current === "Members" && <MembersPane player={player} />}
              {current === "Cluster" &&
                shows("Logs") &&
                (staged === "Logs" ? <ClusterPane player={player} /> : <LogsPane player={player} />)}
              {current === "Cluster" &&
                hasSecondPane &&
                (staged === "Store" ? <ClusterPane player={player} /> : <StorePane player={player} />)}
            </div>
          </>
        )}
      </main>
      <aside>
        {hasTabs && <PhoneTabs player={player} />}
        {current !== "Many runs" && <Title player={player} isVisible={hasTitle} />}
        {hasStory && shows("Story") && <Task player={player} />}
        {hasStory && shows("Story") && <Story player={player} />}
        {hasStory && isShown("Rules") && (shows("Story") || shows("Rules")) && <Weakness player={player} />}
        <Notices player={player} />
        {hasStory && shows("Story") && current !== "Scenario" && <UnrunText />}
        {hasStory && shows("Story") && <Offers player={player} />}
        {hasStory && shows("Story") && isShown("Command") && <CommandLine player={player} />}
        {current !== "Many runs" && isShown("Controls") && <Controls player={player} hasUndo={!hasTitle} />}
        <Announcer player={player} />
      </aside>
      {hasRules && <Rules player={player} />}
    </div>
  );
}

function UnrunText() {
  if (!draft.value || !isShown("Scenario")) return null;
  const show = () => {
    view.value = "Scenario";
  };
  return (
    <button type="button" class="text unrun" onClick={show}>
      See the text you haven’t run yet
    </button>
  );
}

/** Without a title, the headline has the question before the first move, and above its answer. */
function Headline({ player, hasTitle }: { player: Player; hasTitle: boolean }) {
  const { text, tone = "" } = useFrame(player, "headline");
  const kind = useComputed(() => player.frame.value?.beat.kind).value;
  const waits = useComputed(() => waitsAtStop(player)).value;
  const { question } = useFrame(player, "setup");
  const current = useFrame(player, "story").findLast((step) => !step.isFuture);
  const showsQuestion = !hasTitle && (current === undefined || current.answer !== undefined);
  return (
    <h2 class={`headline ${waits ? "" : tone}`} data-beat={kind}>
      {waits || (showsQuestion && question) || text}
    </h2>
  );
}

function Title({ player, isVisible }: { player: Player; isVisible: boolean }) {
  const { isLive, isOwn, canUndo, question } = useFrame(player, "setup");
  useEffect(() => {
    document.title = question ? `${question} · Castaway` : "castaway: the lab";
  }, [question]);
  return (
    <div class={isVisible ? "row title" : "visually-hidden"}>
      <h1 class={question && "question"}>{question || (isLive ? "Live cluster" : "The lab")}</h1>
      {isVisible && previousVisit() && (
        <button type="button" class="text" onClick={() => returnToRun(player, previousVisit())}>
          Back to your run
        </button>
      )}
      {/* If Undo disappeared here, one more Enter or click would land on "Start over". */}
      {isVisible && <UndoButton player={player} staysVisible={!isOwn} />}
      {isVisible && !isLive && (canUndo || !isOwn) && (
        <button type="button" class="text" onClick={() => openExample(player, 5)}>
          Start over
        </button>
      )}
    </div>
  );
}

function Notices({ player }: { player: Player }) {
  const [wasCanceled, setCanceled] = useState(false);
  const isSlow = player.isSlow.value && !player.engine.isWaiting.value && downloadProgress.value === 1;
  useEffect(() => setCanceled(false), [isSlow]);
  const stop = () => {
    if (wasCanceled) player.stop("it was stopped");
    player.cancel();
    setCanceled(true);
  };
  const dismiss = () => {
    player.notice.value = "";
  };

  return (
    <div class="notices" role="status">
      {player.engine.isWaiting.value && player.frame.peek() && downloadProgress.value < 1 && (
        <label class="notice row">
          This will run once the simulator has loaded. <progress value={downloadProgress.value} />
        </label>
      )}
      {(isSlow || player.notice.value !== "") && (
        <p class="notice row">
          {isSlow ? "Simulating …" : player.notice.value}{" "}
          <button type="button" class="text" onClick={isSlow ? stop : dismiss}>
            {isSlow ? (wasCanceled ? "Force stop" : "Stop here") : "OK"}
          </button>
        </p>
      )}
    </div>
  );
}
