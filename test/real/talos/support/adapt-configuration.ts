/** Adapts the machine configuration on its standard input to containers. */
import { text } from "node:stream/consumers";
import { forContainer } from "./for-container.ts";

process.stdout.write(await forContainer(await text(process.stdin)));
