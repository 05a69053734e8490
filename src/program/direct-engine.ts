/**
 * Exempts the connection to Pulumi's engine from proxies, as soon as a program imports Orrery.
 * An inline program of the Automation API connects to its engine after it has imported Orrery, but before it calls it.
 */
import { exemptLoopback } from "../setup/network/loopback.js";

exemptLoopback();
