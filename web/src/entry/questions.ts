// The entry point of questions.html, which answers common questions about Raft and etcd.
import { startQuestions } from "../questions/start";
import { rootElement } from "../shared/site";

startQuestions(rootElement());
