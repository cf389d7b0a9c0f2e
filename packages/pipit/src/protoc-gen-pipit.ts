#!/usr/bin/env node
import { pluginMain } from "@pipit/cli/internal";

await pluginMain();
