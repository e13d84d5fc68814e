import { pageUrl } from "../shared/site";
import { SiteHeader } from "../shared/site-header";
import { narratives, topics } from "./texts";

/** All known bugs, grouped by the property that they violate. */
export function Gallery() {
  return (
    <>
      <SiteHeader current="bugs" />
      <main class="gallery">
        <h1>{narratives.length} real bugs, to watch</h1>
        <p class="lead">
          Each of them was found in a system that people use. Here a cluster makes the same mistake, and you
          see why.
        </p>
        {topics.map((topic) => (
          <section key={topic.title}>
            <h2>{topic.title}</h2>
            <ul>
              {narratives
                .filter((s) => topic.properties.includes(s.violates))
                .map((s) => (
                  <li key={s.name}>
                    <a href={pageUrl("bugs", s.name)}>
                      <b>{s.title}</b>
                      <span>{s.violation}</span>
                      <small>{s.sources.map(({ name }) => name).join(", ")}</small>
                    </a>
                  </li>
                ))}
            </ul>
          </section>
        ))}
      </main>
    </>
  );
}
