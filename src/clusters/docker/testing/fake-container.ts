import type { ContainerLaunch } from '../../../contracts/target.ts';
import { bundleProgram } from '../images/bundle.ts';

const program = await bundleProgram(new URL('../../local/testdata/fake-node.ts', import.meta.url));

/** Runs the local cluster tests' fake node in the raft image, which contains Node. */
export const fakeContainer: ContainerLaunch = {
  image: 'raft',
  launch: (request) => ({
    command: 'node',
    // With `--eval` there is no script name, so 'fake-node' takes its position in `process.argv`.
    args: ['--input-type=module', '--eval', program, '--', 'fake-node', JSON.stringify(request)],
    env: {},
  }),
};
