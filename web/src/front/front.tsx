import { signal } from "@preact/signals";
import { EmbedButton } from "../shared/embed-button";
import { Scene, type SceneProps } from "../shared/figure/scene";
import { Icon, type Target } from "../shared/figure/targets";
import { downloadProgress } from "../shared/loading";
import { membersWith } from "../shared/pictures";
import { type Player, pictureAt } from "../shared/player";
import { pageUrl } from "../shared/site";
import { SiteFooter, SiteHeader } from "../shared/site-header";
import { Uses } from "./uses";

/** What the page shows until the engine has arrived. It is the same as the engine's first frame. */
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

/** The name of the member that the visitor has asked to crash while the engine is still loading, or "". */
const waitingCrash = signal("");

/** Makes a move. A second click comes after the election that the first has caused. */
const act = (player: Player | undefined, text: string) =>
  player?.request({ kind: "move", move: { kind: "move", text }, finishes: true });

/** Crashes a member or "leader". Until the engine has loaded, clicks have no visible effect, so only the first counts. */
async function crash(player: Player | undefined, target: string): Promise<void> {
  if (waitingCrash.value) return;
  if (!frameOf(player)) waitingCrash.value = target === "leader" ? "S1" : target;
  await act(player, `crash ${target}`);
  waitingCrash.value = "";
}

function Demo({ player }: Props) {
  const frame = frameOf(player);
  const picture = frame ? pictureAt(frame, player?.progress.value ?? 0) : opening;
  const targets = picture.cluster.members.map(({ name, role }): Target => {
    const [icon, label] = role === "down" ? (["restart", "Restart"] as const) : (["crash", "Crash"] as const);
    return {
      name,
      icon,
      label: `${label} ${name}`,
      hasMenu: false,
      isOpen: false,
      isPointed: false,
      onTap: () => (role === "down" ? act(player, `restart ${name}`) : crash(player, name)),
    };
  });
  return <Scene {...picture} targets={targets} />;
}

function Status({ player }: Props) {
  const frame = frameOf(player);
  const step = frame?.story.slice(1).at(-1);
  const [headline, detail] = step
    ? [frame?.headline.text, step.notes?.at(-1)?.text]
    : waitingCrash.value
      ? [
          `${waitingCrash.value} will crash as soon as the simulator has loaded.`,
          "It runs entirely in your browser.",
        ]
      : ["Five members agree that lunch is pizza.", "S1, the leader, sends heartbeats to the others."];
  return (
    <p class="state" role="status" aria-busy={frame?.beat.kind === "move"}>
      <b>{headline}</b> {detail}
    </p>
  );
}

function MainButton({ player }: Props) {
  const down = frameOf(player)?.members.filter((m) => m.role === "down").length ?? 0;
  if (down > 2) {
    return (
      <button type="button" class="primary-button" onClick={() => act(player, "restart")}>
        <Icon name="restart" />
        <span>Restart them</span>
      </button>
    );
  }

  const progress = downloadProgress.value;
  return (
    <button type="button" class="primary-button" onClick={() => crash(player, "leader")}>
      <Icon name="crash" />
      <span>{waitingCrash.value ? `Loading … ${Math.floor(progress * 100)}%` : "Crash the leader"}</span>
      {progress < 1 && <progress value={progress} aria-hidden="true" />}
    </button>
  );
}

function Actions({ player }: Props) {
  const frame = frameOf(player);
  const continueInLab = async (event: Event) => {
    event.preventDefault();
    const { link = "" } = (await player?.send({ kind: "share" })) ?? {};
    location.assign(pageUrl("lab", `${link.slice(1)}&from=front`));
  };
  return (
    <div class="actions">
      <MainButton player={player} />
      {frame?.story[1] && (
        <a href={pageUrl("lab")} onClick={continueInLab}>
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
