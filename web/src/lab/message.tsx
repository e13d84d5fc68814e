import type { Message } from "../engine/play";
import type { Player } from "../shared/player";
import { messageItems } from "./faults";
import { Fields, openMenu } from "./menu";
export const nameMessage = ({ from, to, label, details = [] }: Message) =>
  `${from} to ${to}: ${[label, ...details].join(", ")}`;

/** Opens the menu of a message: its name in the paper, its fields, and what can be done to it. */
export async function openMessage(player: Player, m: Message, element: Element | null): Promise<void> {
  const page = { title: nameMessage(m), items: [] };
  const { message } = await player.send({ kind: "inspect", id: m.id ?? 0, time: m.sent ?? 0 });
  if (!message)
    return openMenu({ ...page, content: m.fate && <p>The network lost this message.</p> }, element);

  const hasArrived = (m.arrives ?? 0) <= (player.frame.value?.time ?? 0);
  const items = messageItems(message);
  const content = (
    <>
      <p>
        <b>{message.kind}</b>
      </p>
      <Fields fields={message.fields} />
      {hasArrived && items.length > 0 && <p class="soft">Rewind to when it was sent and:</p>}
    </>
  );
  openMenu({ ...page, content, items, time: hasArrived ? m.sent : undefined }, element);
}
