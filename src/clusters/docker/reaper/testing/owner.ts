/** Creates Docker resources and waits to be killed. Usage: `node owner.ts RUN_ID HAS_REAPER`. */
import { connectEngine } from '../../engine.ts';
import { ensureImage } from '../../images/index.ts';
import { createRunLabels } from '../../labels.ts';
import { startReaper } from '../index.ts';

const [runId = '', hasReaper] = process.argv.slice(2);
const engine = await connectEngine();
const { docker } = engine;
if (hasReaper === 'true') await startReaper(engine, runId);
const Labels = createRunLabels(runId);
await docker.createNetwork({ Name: runId, Labels });
await docker.createVolume({ Name: runId, Labels });
const container = await docker.createContainer({
  name: runId,
  Image: (await ensureImage(engine, 'tools')).id,
  Cmd: ['sleep', '600'],
  Labels,
  HostConfig: { NetworkMode: runId, Binds: [`${runId}:/data`] },
});
await container.start();
await container.pause();
process.stdout.write('ready\n');
setInterval(() => {}, 60_000);
