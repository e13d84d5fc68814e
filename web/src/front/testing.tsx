import type { History } from "../engine/figure";
import { HistoryFigure } from "../shared/figure/history";
import { docsUrl } from "../shared/site";
import { Code, Console } from "./code";
import { NextSteps, Section } from "./section";
import { addToModule, failingTest, requestLine, testDouble, testOutput } from "./snippets";

/** The hazard in the test's output, as a diagram. */
const hazard: History = {
  clients: ["c1"],
  rows: [
    {
      kind: "write",
      client: "c1",
      title: `Line ${requestLine} books the seat`,
      status: "error",
      response: "the response is lost",
      tone: "unknown",
      revision: 2,
      changes: ["seat = Ann"],
    },
    {
      kind: "write",
      client: "c1",
      title: "The client retries",
      status: "FAILURE",
      response: "due to its own write",
      tone: "stale",
      mismatch: {
        subject: "create(seat)",
        operator: "=",
        expected: { text: "0" },
        actual: { text: "2", isRevision: true },
      },
    },
  ],
};

export function Testing() {
  return (
    <Section id="test" topic="Testing" claim="This test passes until a response is lost.">
      <p>In a Go test, one line gives you the official etcd client, with no server to start:</p>
      <div class="proof">
        <Code code={testDouble} />
      </div>
      <p>
        With <code>etcdtest.Run</code>, Castaway also injects faults into each of your requests and shows you
        what went wrong.
      </p>
      <div class="proof">
        <figure>
          <figcaption>seat_test.go</figcaption>
          <Code {...failingTest} markedLine={requestLine} />
        </figure>
        <figure>
          <figcaption>What happened</figcaption>
          <HistoryFigure history={hazard} />
        </figure>
        <Console commands={["go test"]} output={testOutput} />
      </div>
      <p>To try it on your code, add Castaway to your module:</p>
      <Console commands={[addToModule]} />
      <NextSteps
        links={{
          Install: docsUrl("install"),
          "Test a Go service": docsUrl("test/etcd-clients"),
          "Other languages": docsUrl("test/any-language"),
          "A simulated cluster": docsUrl("test/simulated-cluster"),
          "Your own Raft": docsUrl("teach/your-raft"),
          "Bugs we’ve found": docsUrl("findings"),
        }}
      />
    </Section>
  );
}
