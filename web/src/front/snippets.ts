// The code and output on the front page. test/front.test.ts keeps them true.
import testOutput from "../../../etcdtest/internal/programs/testdata/front/output.txt?raw";
import testFile from "../../../etcdtest/internal/programs/testdata/front/seat_test.go?raw";
import { isSourcePublic, sourceUrl } from "../shared/source";

export { testOutput };

const lines = testFile.trimEnd().split("\n");
const start = lines.findIndex((line) => line.includes("etcdtest.Run("));

/** The body of the failing test, and the number of its first line. */
export const failingTest = {
  code: lines
    .slice(start, -1)
    .map((line) => line.slice(1).replaceAll("\t", "  "))
    .join("\n"),
  firstLine: start + 1,
};

/** The number of the line that sends both the first attempt and the retry. */
export const requestLine = lines.findIndex((line) => line.includes("client.Txn(")) + 1;

export const testDouble = "client := etcdtest.New(t).Client() // an empty etcd that stops when the test ends";

export const addToModule = isSourcePublic
  ? "go get github.com/castaway-kv/castaway/etcdtest@latest"
  : 'go mod edit -replace "github.com/castaway-kv/castaway=$HOME/castaway"';

export const startPlayground = [
  ...(isSourcePublic ? [`git clone ${sourceUrl} ~/castaway`] : []),
  "cd ~/castaway",
  "make play",
];

export const storeProgram = `import { open } from "castaway";

const db = await open("data");
await db.put("lunch", "pizza");
await db.put("guests", "2");
await db.put("lunch", "sushi");

const now = await db.get("lunch");
const before = await db.get("lunch", { revision: 2 });
console.log(now.value, before.value); // sushi pizza`;
