// The entry point of docs.html, the template of all pages of the documentation.
import { startDocs } from "../docs/start";

startDocs();
