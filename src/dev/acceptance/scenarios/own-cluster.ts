import { readCodeBlocks } from '../../testing/manual.ts';
import { createTempDirectory, runShellScript } from '../gong.ts';
import { requireEchoedExit } from '../inconclusive.ts';
import { must, type Scenario } from '../scenario.ts';
import { installTarball } from '../tarball.ts';

export const ownCluster: Scenario = {
  name: 'own-cluster',
  promise: "the guide's three-node example runs as printed, and gong hunt finds its bug",
  needs: ['python'],
  async run({ isShort, id, log }) {
    await using directory = await createTempDirectory();
    const block = readCodeBlocks('docs/guides/own-cluster.md').find((one) => one.language === 'sh');
    const [copy, init, hunt] = block?.text.replaceAll('\\\n', '').split('\n') ?? [];
    const { stdout, seconds } = await runShellScript(
      `set -e; ln -s '${await installTarball(id)}' node_modules; echo {} >package.json
      ${copy}
      ${init} ${isShort ? '--no-check' : ''}
      npx gong nightly --dry-run
      ${hunt} ${isShort ? '--no-shrink' : ''} || echo "exit $?"`,
      directory.path,
      id,
    );
    must(/^store rw-register partition$/m.test(stdout), `the suite has no partitions:\n${stdout}`);
    requireEchoedExit(stdout, 1);
    log(`${/^FOUND.*/m.exec(stdout)?.[0]}, ${seconds.toFixed(0)} s in all`);
  },
};
