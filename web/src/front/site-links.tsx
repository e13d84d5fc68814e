import { docsUrl, pageUrl } from "../shared/site";

/** Cards that link to the other sections of the site. */
export function SiteLinks() {
  return (
    <section class="site-links">
      <a class="site-link" href={pageUrl("logs")}>
        <h2>Logs</h2>
        <p>Draw a table of logs. Can they occur, who can win, and what is safe?</p>
      </a>
      <a class="site-link" href={pageUrl("learn", "bugs")}>
        <h2>Bugs</h2>
        <p>Give a cluster one wrong rule, and watch what it breaks.</p>
      </a>
      {docsUrl() && (
        <a class="site-link" href={docsUrl()}>
          <h2>Docs</h2>
          <p>Guides to teaching, testing and serving, and the reference.</p>
        </a>
      )}
      <div class="site-link" id="test">
        <h2>Test your own</h2>
        <p>
          Run your program with etcd's own client, against a cluster with injected faults. Add your clone of
          Castaway to a new Go module, and import <code>etcdtest</code>:
        </p>
        <pre>
          <i>$ </i>go work init . ~/castaway
        </pre>
        {docsUrl() && (
          <p>
            Or have you written Raft yourself?{" "}
            <a href={docsUrl("teach/your-raft")}>Test it in three minutes</a>, and see what breaks it.
          </p>
        )}
      </div>
    </section>
  );
}
