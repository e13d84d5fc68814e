// The entry point of learn.html, which lists the courses, questions, practice pages, and known bugs.
import { startLearn } from "../learn/start";
import { rootElement } from "../shared/site";

startLearn(rootElement());
