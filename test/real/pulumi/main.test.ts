/**
 * `npm run test:real -- pulumi` runs the long tests of plain `pulumi`, without installing the tools of the other long
 * tests. They use the official language host where set-up can download the CLI.
 * @slow
 */
import "../../lab/long/language-host.test.ts";
import "../../lab/long/plain-up.test.ts";
