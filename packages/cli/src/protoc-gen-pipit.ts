#!/usr/bin/env node
import { pluginMain } from "./node-main.ts";

await pluginMain();
