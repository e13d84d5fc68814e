import type { Frame } from "../engine/types";
import { EmbedButton } from "../shared/embed-button";
import { Scene, type SceneProps } from "../shared/figure/scene";
import { Icon, type Target } from "../shared/figure/targets";
import { downloadProgress } from "../shared/loading";
import { membersWith } from "../shared/pictures";
import { type Player, pictureAt } from "../shared/player";
import { pageUrl } from "../shared/site";
import { SiteFooter, SiteHeader } from "../shared/site-header";
import { unsaved } from "../shared/storage";
import { act, lastMove } from "./moves";
import { Uses } from "./uses";

/** What the page shows until its script has run. It is the same as the engine's first frame. */
const opening: SceneProps = {
  now: 0,
  cluster: {
    members: membersWith(["leader", "follower", "follower", "follower", "follower"], {
      term: 1,
      dish: "pizza",
    }),
  },
};

/** `player` is missing while the page is prerendered. */
export function FrontPage({ player }: { player?: Player }) {
  return (
    <>
      <SiteHeader />
      <main>
        <div class="first-screen">
          <div class="hero-text">
            <h1>
              A real Raft cluster runs in this tab. <span>Try to break it.</span>
            </h1>
            <p>
              Castaway is a key-value store with etcd’s API, plus a simulator that crashes it on purpose.
              Learn how it survives, or test whether your own code does.
            </p>
            <Actions player={player} />
          </div>
          <div class="demo">
            <Demo player={player} />
            <Status player={player} />
            <EmbedButton title="A Raft cluster to break" />
          </div>
        </div>
        <Uses />
      </main>
      <SiteFooter />
    </>
  );
}

type Props = { player: Player | undefined };

/** Returns the frame once lunch has been written. */
const frameOf = (player: Player | undefined) =>
  player?.frame.value?.store.figures.revisions.keys || player?.frame.value?.story[1]
    ? player.frame.value
    : null;

const hasQuorum = ({ members }: Frame) =>
  members.filter((m) => m.role === "down").length < members.length / 2;

/** Whether a click is waiting for the engine, because the recording doesn't have it. */
const isWaiting = (player: Player | undefined) =>
  player?.engine.isWaiting.value && downloadProgress.value < 1;

function Demo({ player }: Props) {
  const frame = frameOf(player);
  const picture = frame ? pictureAt(frame, player?.progress.value ?? 0) : opening;
  const targets = picture.cluster.members.map(({ name, role }): Target => {
    const isUnchanged = ({ members }: Frame) =>
      members.some((m) => m.name === name && (m.role === "down") === (role === "down"));
    const [icon, label] = role === "down" ? (["restart", "Restart"] as const) : (["crash", "Crash"] as const);
    return {
      name,
      icon,
      label: `${label} ${name}`,
      hasMenu: false,
      isOpen: false,
      isPointed: false,
      onTap: () => player && act(player, `${icon} ${name}`, isUnchanged),
    };
  });
  return <Scene {...picture} targets={targets} />;
}

function Status({ player }: Props) {
  const frame = frameOf(player);
  const step = frame?.story.slice(1).at(-1);
  const [headline, detail] = isWaiting(player)
    ? ["This will run once the simulator has loaded.", "It runs entirely in your browser."]
    : step
      ? [frame?.headline.text, step.notes?.at(-1)?.text]
      : ["Five members agree that lunch is pizza.", "S1, the leader, sends heartbeats to the others."];
  return (
    <p class="state" role="status" aria-busy={frame?.beat.kind === "move"}>
      <b>{headline}</b> {detail}
    </p>
  );
}

function MainButton({ player }: Props) {
  if (isWaiting(player)) {
    return (
      <button type="button" class="primary-button" aria-disabled="true">
        <span>Loading … {Math.floor(downloadProgress.value * 100)}%</span>
        <progress value={downloadProgress.value} aria-hidden="true" />
      </button>
    );
  }

  const frame = frameOf(player);
  const isUp = !frame || hasQuorum(frame);
  const press = () =>
    player && act(player, isUp ? "crash leader" : "restart", (now) => hasQuorum(now) === isUp);
  return (
    <button type="button" class="primary-button" onClick={press}>
      <Icon name={isUp ? "crash" : "restart"} />
      <span>{isUp ? "Crash the leader" : "Restart them"}</span>
    </button>
  );
}

function Actions({ player }: Props) {
  const frame = frameOf(player);
  // The lab opens the saved run, so a move that's waiting has to be made first. If the browser refuses to save the
  // run, a link has to carry it.
  const carryOver = async (event: Event) => {
    if (unsaved.value.size === 0 && !player?.engine.isWaiting.value) return;
    event.preventDefault();
    await lastMove;
    if (unsaved.value.size === 0) return location.assign(pageUrl("lab"));

    const { link = "" } = (await player?.send({ kind: "share" })) ?? {};
    location.assign(pageUrl("lab", `${link.slice(1)}&from=front`));
  };
  return (
    <div class="actions">
      <MainButton player={player} />
      {frame?.story[1] && (
        <a href={pageUrl("lab")} onClick={carryOver}>
          Continue in the lab →
        </a>
      )}
      {frame?.story[2] && (
        <a class="dare" href={pageUrl("lab", "attack=newest-log")}>
          No writes lost. Turn off one rule to change that →
        </a>
      )}
    </div>
  );
}
