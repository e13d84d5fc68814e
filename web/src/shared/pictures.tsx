// The illustrations of Learn and the front page. They have fixed sizes, so the build can draw them into the HTML.
import type { ComponentChildren } from "preact";
import type { Role } from "../engine/display";
import type { Revisions } from "../engine/figure";
import { type Cluster, lunchKey, type Member, type Message, type Tone } from "../engine/play";
import { Face } from "./figure/drawings";
import { RevisionsFigure } from "./figure/revisions";
import { Scene } from "./figure/scene";
import { Mismatch } from "./figure/signs";
import type { Size } from "./size";

/** The box of an illustration. Screen readers skip it, because the text next to it says the same. */
export function Picture({ children }: { children: ComponentChildren }) {
  return (
    <div class="picture" aria-hidden="true">
      {children}
    </div>
  );
}

export function ClusterPicture(props: Size & { cluster: Cluster; messages?: Message[] }) {
  const { cluster, messages, width, height } = props;
  return (
    <Picture>
      <Scene cluster={cluster} messages={messages} now={0} size={{ width, height }} />
    </Picture>
  );
}

/** Returns members with these roles. They're all in the same term and have the same dish for lunch. */
export function membersWith(roles: Role[], { term = 0, dish = "" } = {}): Member[] {
  const pair = dish && { pair: { key: lunchKey, value: dish, text: dish } };
  return roles.map((role, i) => ({ id: i + 1, name: `S${i + 1}`, role, term, ...pair }));
}

export function ElectionPicture() {
  const members = membersWith(["down", "candidate", "follower", "follower", "follower"]);
  const votes = ["S3", "S4", "S5"].map((from): Message => ({ from, to: "S2", label: "yes", tone: "yes" }));
  return <ClusterPicture cluster={{ members }} messages={votes} width={340} height={196} />;
}

function Person(props: { name: string; tone: Tone; mood: "calm" | "happy"; children: string }) {
  return (
    <span class={`person f-tone ${props.tone}`}>
      <Face mood={props.mood} />
      <b>{props.name}</b> {props.children}
    </span>
  );
}

export function CompareAndSwapPicture() {
  const revision = (text: string) => ({ text, isRevision: true });
  return (
    <Picture>
      <Person name="Ann" tone="yes" mood="happy">
        got an OK
      </Person>
      <Mismatch
        comparison={{ subject: "mod(lunch)", operator: "=", expected: revision("2"), actual: revision("3") }}
      />
      <Person name="Bob" tone="vote" mood="calm">
        got FAILURE
      </Person>
    </Picture>
  );
}

/** The store after the front page's JavaScript has run. */
export const lunchRevisions: Revisions = {
  first: 2,
  current: 4,
  keys: [
    {
      key: "lunch",
      versions: [
        { revision: 2, value: "pizza" },
        { revision: 4, value: "sushi" },
      ],
    },
    { key: "guests", versions: [{ revision: 3, value: "2" }] },
  ],
};

export function RevisionsPicture({ width }: { width: number }) {
  return (
    <Picture>
      <RevisionsFigure revisions={lunchRevisions} width={width} />
    </Picture>
  );
}
