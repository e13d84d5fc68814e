import { symptoms } from "../engine/bugs";
import { pageUrl } from "../shared/site";
import { SiteFooter, SiteHeader } from "../shared/site-header";
import { GalleryLead, SourceNames } from "./sources";
import { narratives } from "./texts";

/** All known bugs, grouped by the property that they violate. */
export function Gallery() {
  return (
    <>
      <SiteHeader current="Learn" />
      <main class="gallery">
        <h1>{narratives.length} known bugs</h1>
        <GalleryLead />
        {symptoms.map((symptom) => (
          <section key={symptom.title}>
            <h2>{symptom.title}</h2>
            <ul>
              {narratives
                .filter((s) => symptom.properties.includes(s.violates))
                .map((s) => (
                  <li key={s.name}>
                    <a href={pageUrl("bugs", s.name)}>
                      <b>{s.title}</b>
                      <span>{s.summary}</span>
                      <small>
                        <SourceNames bug={s.name} />
                      </small>
                    </a>
                  </li>
                ))}
            </ul>
          </section>
        ))}
      </main>
      <SiteFooter />
    </>
  );
}
