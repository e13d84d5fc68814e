import splitBrain from "../../engine/questions/split-brain.json";
import type { Page, Still } from "../engine/question-page";
import { ClusterStill } from "../questions/figure";
import { CompareAndSwapPicture, ElectionPicture, RevisionsPicture } from "../shared/pictures";
import { docsUrl, pageUrl } from "../shared/site";
import { isSourcePublic, sourceUrl } from "../shared/source";
import { Code, Console } from "./code";
import { NextSteps, Section } from "./section";
import { startPlayground, storeProgram } from "./snippets";
import { Testing } from "./testing";

/** What Castaway is for. Each use has a claim, a proof, and a link. */
export function Uses() {
  return (
    <>
      <Lab />
      <Testing />
      <Learn />
      <Store />
      <Setup />
    </>
  );
}

function Lab() {
  const page = splitBrain as Page;
  const still = page.stills[page.proof] as Still;
  const proof = (
    <figure class="tile split">
      <figcaption>{still.headline}</figcaption>
      <ClusterStill still={still} />
    </figure>
  );
  return (
    <Section topic="The lab" claim="Split the network. Then rewind." aside={proof}>
      <p>
        Crash members, type etcdctl commands, or turn off a Raft rule. The lab explains what happens, and you
        can share a link that replays your run exactly.
      </p>
      <NextSteps
        links={{
          "Open the lab": pageUrl("lab"),
          "Step through this run": pageUrl("questions", "split-brain"),
        }}
      />
    </Section>
  );
}

function Learn() {
  return (
    <Section topic="Learn" claim="Break it first. Then invent the fix.">
      <div class="tiles">
        <a class="tile" href={pageUrl("lessons", "01-two-answers")}>
          <ElectionPicture />
          <h3>Invent Raft</h3>
          <p>Break a cluster eight times and find the rule that fixes each failure.</p>
        </a>
        <a class="tile" href={pageUrl("lessons", "cas-1-missing-pizza")}>
          <CompareAndSwapPicture />
          <h3>Invent compare-and-swap</h3>
          <p>Go from one lost update to locks, leases, and fencing tokens.</p>
        </a>
      </div>
      <NextSteps links={{ "All lessons, questions, and known bugs": pageUrl("learn") }} />
    </Section>
  );
}

function Store() {
  return (
    <Section topic="The store" claim="etcd’s semantics, without a server.">
      <p>
        The simulator’s key-value store also runs as WebAssembly in Node and browsers, giving you revisions,
        transactions, leases, and watches.
      </p>
      <div class="proof">
        <figure>
          <figcaption>lunch.mjs</figcaption>
          <Code code={storeProgram} />
        </figure>
        <figure>
          <figcaption>What the store keeps</figcaption>
          <RevisionsPicture width={340} />
        </figure>
      </div>
      <NextSteps
        links={{
          "Try it with etcdctl": pageUrl("terminal"),
          "Use it from JavaScript": docsUrl("javascript/store"),
        }}
      />
    </Section>
  );
}

function Setup() {
  return (
    <Section topic="Setup" claim="Run it on your machine." aside={<Console commands={startPlayground} />}>
      <p>
        In a clone of Castaway, one command builds this site and opens it. You’ll need Go, Node, git, and
        make.
      </p>
      <NextSteps
        links={{
          "Take the ten-minute quickstart": docsUrl("quickstart"),
          "Read the source": isSourcePublic ? sourceUrl : "",
        }}
      />
    </Section>
  );
}
