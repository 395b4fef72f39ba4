import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import type Dockerode from 'dockerode';
import type { DockerEngineConnection } from '../engine.ts';
import { createRunLabels } from '../labels.ts';

/** Runs a shell script in a new container and returns its stdout and stderr. */
export async function runInContainer(
  { docker }: DockerEngineConnection,
  image: string,
  script: string,
  host: Dockerode.HostConfig = {},
): Promise<string> {
  const container = await docker.createContainer({
    Image: image,
    Cmd: ['sh', '-c', script],
    Tty: true,
    Labels: createRunLabels('test'),
    HostConfig: { NetworkMode: 'none', ...host },
  });
  try {
    const stream = await container.attach({ stream: true, stdout: true, stderr: true });
    const printed = text(stream.pipe(new PassThrough()));
    await container.start();
    return (await printed).replaceAll('\r\n', '\n');
  } finally {
    await container.remove({ force: true, v: true });
  }
}
