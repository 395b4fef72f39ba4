// Loaded before Gong, it makes every verdict a pass: a test build that sees nothing.
import { registerHooks } from 'node:module';

registerHooks({
  load(url, context, next) {
    const loaded = next(url, context);
    if (!url.endsWith('/src/cli/verdict-exit.ts')) return loaded;
    return { ...loaded, source: String(loaded.source).replaceAll('EXIT.violation', 'EXIT.pass') };
  },
});
