import type { Page, Still } from "../engine/question-page";
import { RevisionsFigure } from "../shared/figure/revisions";
import { ClusterPicture, Picture } from "../shared/pictures";

/** A small picture of the moment that proves a question's answer. */
export function QuestionPicture({ page, isAboutStore }: { page: Page; isAboutStore: boolean }) {
  const { cluster, messages = [], revisions } = page.stills[page.proof] as Still;
  if (isAboutStore) {
    return (
      <Picture>
        <RevisionsFigure revisions={revisions} width={250} />
      </Picture>
    );
  }

  // There's no room for clients, terms, or values.
  const members = cluster.members.map(({ id, name, role }) => ({ id, name, role }));
  const small = { members, ...(cluster.sides && { sides: cluster.sides }) };
  return <ClusterPicture cluster={small} messages={messages} width={250} height={150} />;
}
