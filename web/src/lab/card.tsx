import type { Card, Job } from "../engine/types";
import { Face } from "../shared/figure/drawings";
import { Icon, type IconName } from "../shared/figure/targets";
import type { Player } from "../shared/player";
import { MenuButton, type MenuItem, type MenuPage } from "./menu";

/** A client, with a Write button and a menu. Their commands are typed into its shell, so the story shows them. */
export function ClientCard({ player, card, isNarrow }: { player: Player; card: Card; isNarrow: boolean }) {
  const { client, name, status, tone, isPaused, dish, jobs } = card;
  const mood = isPaused ? "paused" : tone === "harm" ? "harmed" : tone === "yes" ? "happy" : "calm";
  const job = jobs.at(-1);

  return (
    <section class={`card f-tone ${tone}`} aria-label={name}>
      <div class="who">
        {!isNarrow && <Face mood={mood} />}
        <b>{name}</b>
        {!isNarrow && client && <span class="via">via S{card.member}</span>}
        <small>{status}</small>
      </div>
      {client ? (
        <div class="verbs">
          <button
            type="button"
            class="button primary"
            onClick={
              isPaused
                ? () => player.act(`resume client ${client}`)
                : commandHandler(player, card, `put lunch ${dish}`)
            }
          >
            <Icon name={isPaused ? "play" : "write"} /> {isPaused ? "Wake up" : `Write ${dish}`}
          </button>
          <MenuButton class="button" label={`More for ${name}`} page={() => clientMenu(player, card)}>
            <Icon name="down" />
          </MenuButton>
        </div>
      ) : (
        <p class="job">
          <span>{job?.text}</span>
        </p>
      )}
      {!isNarrow && client && job && (
        <p class="job">
          <span>{job.text}</span>
          <button type="button" class="text" onClick={stopItem(player, card, job).run}>
            {stopItem(player, card, job).label}
          </button>
        </p>
      )}
    </section>
  );
}

/** Returns a function that types a command. It first ends one that the visitor has left incomplete. */
const commandHandler =
  (player: Player, { client, prompt }: Card, command: string) =>
  () => {
    if (prompt !== "$ ") void player.move({ kind: "stop", client, text: "0" });
    return player.move({
      kind: "type",
      client,
      text: command.includes("etcdctl ") ? command : `etcdctl ${command}`,
    });
  };

function usualCommands(player: Player, card: Card): MenuItem[] {
  const item = (label: string, icon: IconName, command: string, hint = command) => ({
    label,
    icon,
    hint,
    run: commandHandler(player, card, command),
  });
  const compare = `mod("lunch") = "${card.seenRevision}"`;
  const put = `put lunch ${card.dish}`;
  const isLive = player.live.value !== null;
  const swap = isLive
    ? `txn --compare '${compare}' --then '${put}'`
    : `txn <<EOF\n${compare}\n\n${put}\n\n\nEOF`;
  return [
    item("Read", "read", "get lunch"),
    item("Watch", "read", "watch lunch"),
    ...(isLive ? [] : [item("Lock", "lock", "lock oven")]),
    item("Compare-and-swap", "swap", swap, "txn: write if lunch hasn’t changed"),
  ];
}

function stopItem(player: Player, { client }: Card, job: Job): MenuItem {
  const label = job.state === "holding-lock" ? "Unlock" : "Stop";
  return {
    label,
    hint: job.text,
    icon: "no",
    run: () => player.move({ kind: "stop", client, text: String(job.number) }),
  };
}

function endpointItems(player: Player, { client, member }: Card): MenuItem[] {
  return (player.frame.value?.members ?? []).map(({ id, name, role }) => ({
    label: name,
    hint: role,
    checked: id === member,
    run: () => player.move({ kind: "connect", client, text: name }),
  }));
}

function clientMenu(player: Player, card: Card): MenuPage {
  const { client, name, jobs, isPaused } = card;
  const hasShell = player.live.value === null;
  // The two clients write different numbers, so that the story can tell their writes apart.
  const numbers = player.frame.value?.cards[0]?.client === client ? "1..10" : "11..20";
  const lease = `etcdctl put lunch ${card.dish} --lease=$(etcdctl lease grant 10 | cut -d' ' -f2)`;
  return {
    title: name,
    items: [
      ...jobs.map((job) => stopItem(player, card, job)),
      ...usualCommands(player, card),
      {
        label: "Read the member’s own copy",
        hint: "get lunch --consistency=s",
        icon: "read",
        run: commandHandler(player, card, "get lunch --consistency=s"),
      },
      hasShell && {
        label: "Write with a lease",
        hint: "the key expires after 10 s",
        icon: "write",
        run: commandHandler(player, card, lease),
      },
      hasShell && {
        label: "Write ten times",
        hint: "enough to trigger a snapshot",
        icon: "write",
        run: commandHandler(player, card, `for i in {${numbers}}; do etcdctl put n $i; done`),
      },
      {
        label: "Connect to",
        hint: `now S${card.member}, or the next if it’s down`,
        icon: "join",
        submenu: endpointItems(player, card),
        separator: true,
      },
      !isPaused && {
        label: `Pause ${name}`,
        hint: "stops requests and lease renewals",
        icon: "pause",
        action: `pause client ${client} 60m`,
      },
      {
        label: "Break the connection",
        hint: "watches will resume",
        icon: "cut",
        action: `disconnect ${client}`,
      },
      {
        label: "Drop the next request",
        icon: "no",
        action: `when op-invoked by ${client} drop request of ${client}`,
      },
      {
        label: "Drop the next response",
        hint: "the request still takes effect",
        icon: "no",
        action: `when op-arrived by ${client} drop response of ${client}`,
      },
    ],
  };
}
