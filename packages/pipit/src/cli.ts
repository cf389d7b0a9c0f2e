#!/usr/bin/env node
import { main } from "@pipit/cli/internal";

await main();
