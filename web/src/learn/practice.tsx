import { LogTable } from "../shared/figure/log-table";
import { layOutTable, type TableDrawing } from "../shared/figure/log-table-layout";
import { Picture } from "../shared/pictures";
import { docsUrl, pageUrl } from "../shared/site";

/** The headings of docs/learn/tutorials.md. test/learn.test.ts keeps the two lists equal. */
const tutorials = [
  "Increment a counter",
  "Elect a leader",
  "Update a configuration safely",
  "Register a service with a lease",
  "Read keys by prefix",
  "Watch without missing an event",
];

/** Figure 6 of the Raft paper. */
const table: TableDrawing = {
  rows: [8, 5, 8, 2, 7].map((length, i) => ({
    name: `S${i + 1}`,
    isLeader: i === 0,
    cells: [1, 1, 1, 2, 3, 3, 3, 3].slice(0, length).map((term) => ({ term })),
  })),
  columns: 8,
  legend: [],
};

export function Practice() {
  const tutorialsUrl = docsUrl("learn/tutorials");
  return (
    <section id="practice">
      <h2>Practice</h2>
      <div class="tiles">
        <section class="tile">
          <Picture>
            <LogTable drawing={table} layout={layOutTable(table, { width: 420, height: 200 })} />
          </Picture>
          <h3>The log analyzer</h3>
          <p>Enter a set of Raft logs to see who could win an election and which entries are safe.</p>
          <ul class="links columns">
            <li>
              <a href={pageUrl("logs")}>Analyze a table</a>
            </li>
            <li>
              <a href={pageUrl("logs", "practice=1")}>Practice for an exam</a>
            </li>
          </ul>
        </section>
        <section class="tile">
          <Picture>
            <pre class="terminal console">
              <b>$ etcdctl put counter 5</b>
              {"\nOK\n"}
              <b>$ etcdctl get counter</b>
              {"\ncounter\n5"}
            </pre>
          </Picture>
          <h3>etcdctl</h3>
          <p>
            The <a href={pageUrl("terminal")}>Terminal</a> runs your commands on a node in your browser.
          </p>
          {tutorialsUrl && (
            <ul class="links columns">
              {tutorials.map((title) => (
                <li key={title}>
                  <a href={`${tutorialsUrl}#${title.toLowerCase().replaceAll(" ", "-")}`}>{title}</a>
                </li>
              ))}
            </ul>
          )}
        </section>
      </div>
    </section>
  );
}
