// The production entry point. It cannot enable planted defects, which have their own entry point.
process.on('uncaughtException', (error) => {
  process.stderr.write(`stopped by a bug: ${error.stack ?? error.message}\n`);
  process.exit(70);
});

const { PRODUCTION_COMPONENTS, startNode } = await import('./start.ts');
await startNode(process.argv.slice(2), PRODUCTION_COMPONENTS);
