import type { Page } from "../engine/bug-page";
import { SmallLogs } from "../shared/figure/logs";
import { ClusterPicture, Picture } from "../shared/pictures";

/** A small picture of the last step under a bug's wrong rule. */
export function BugPicture({ page }: { page: Page }) {
  const { members = [], marks = [] } = page.wrong.steps.at(-1) ?? {};
  if (page.figure === "logs") {
    return (
      <Picture>
        <SmallLogs rows={members} marks={marks} focus={page.focus} />
      </Picture>
    );
  }
  const cluster = { members: members.map(({ id, name, role }) => ({ id, name, role })) };
  return <ClusterPicture cluster={cluster} width={150} height={112} />;
}
