import { cp, mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { parseAllDocuments } from 'yaml';
import { ContainerShell } from '../../../clusters/docker/container-shell.ts';
import { connectEngine } from '../../../clusters/docker/engine.ts';
import { RECIPES, type Recipe } from '../../../clusters/docker/images/recipes.ts';
import { createRunId, createRunLabels } from '../../../clusters/docker/labels.ts';
import { CI_WORKFLOW_TEMPLATES } from '../../../experiments/init/workflow.ts';
import { ensureTestImage } from '../confined-container.ts';
import { createTempDirectory, LOW_RATE_RAFT_FLAGS, ROOT, runShellScript } from '../gong.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';
import { installTarball, packTarball } from '../tarball.ts';

const STORE = path.join(ROOT, 'src/dev/acceptance/testdata/stores/file-store.mjs');
const RUN = `run ${LOW_RATE_RAFT_FLAGS.join(' ')} --nodes 3 --no-html`;
const TIMEOUT_MS = 180_000;

const WITH_NODE: Recipe = { ...RECIPES.raft, programs: {} };
/** Like the slim images of Node.js, this image lacks libatomic. */
const SLIM: Recipe = {
  ...WITH_NODE,
  packages: { names: ['busybox-static', 'libstdc++6'] },
  files: ['usr/bin/busybox', 'usr/lib/*/lib{c,m,dl,pthread,rt,gcc_s,stdc++}.so.*'],
  hasNode: false,
};

/** Returns a seccomp profile that forbids only these system calls. */
function forbid(...names: readonly string[]): string {
  const syscalls = [{ names, action: 'SCMP_ACT_ERRNO' }];
  return JSON.stringify({ defaultAction: 'SCMP_ACT_ALLOW', syscalls });
}

interface ContainerCase {
  readonly recipe: Recipe;
  /** The Node.js program on this machine. By default, the image has one. */
  readonly node?: string;
  /** By default, the engine chooses the profile. */
  readonly seccomp?: string;
}

/** Runs the installed package in a container without a network, and requires a matching output. */
async function requireInContainer(
  { recipe, node, seccomp }: ContainerCase,
  line: string,
  expected: RegExp,
  id: string,
): Promise<void> {
  const engine = await connectEngine();
  const mounts = [{ source: await installTarball(id), target: '/app/node_modules' }];
  if (node !== undefined) mounts.push({ source: node, target: '/usr/local/bin/node' });
  const definition = engine
    .defineContainer(await ensureTestImage(engine, 'platforms', recipe))
    .withLabels(createRunLabels(createRunId('platforms')))
    .withNetworkMode('none')
    .withBindMounts(mounts.map((mount) => ({ ...mount, mode: 'ro' })))
    .withHostConfig({ AutoRemove: true, Init: true });
  if (seccomp !== undefined) definition.withSecurityOpt(`seccomp=${seccomp}`);
  const shell = await ContainerShell.start(definition);
  await using stack = new AsyncDisposableStack();
  stack.defer(() => definition.dockerContainer.remove({ force: true }));
  const script = `cd /tmp; node /app/node_modules/gong/src/cli/gong.mjs ${line}; echo "status $?"`;
  const output = await shell.run(script, TIMEOUT_MS);
  must(expected.test(output), `gong ${line} does not match ${expected}:\n${output}`);
}

async function checkSeccomp({ id, log }: ScenarioContext): Promise<void> {
  const timing = '--nemesis-interval 2s --fault-duration 1s --duration 10s';
  const storage = `${RUN} --nemesis crash-point,power:one ${timing}`;
  const passed = /LINEARIZABLE\nstatus 0/;
  const refused = /GONG-E024.*--cap-add SYS_PTRACE.*status 64/s;
  const recipe = WITH_NODE;
  await requireInContainer({ recipe }, `${RUN} --nemesis partition,kill ${timing}`, passed, id);
  // The default profile is one of the two that follow, depending on the version of the engine.
  const either = new RegExp(`${passed.source}|${refused.source}`, 's');
  await requireInContainer({ recipe }, storage, either, id);
  await requireInContainer({ recipe, seccomp: forbid('pidfd_getfd') }, storage, passed, id);
  const older = forbid('pidfd_getfd', 'process_vm_readv');
  await requireInContainer({ recipe, seccomp: older }, storage, refused, id);
  log('storage faults run without pidfd_getfd, and an older profile is refused with the remedy');
}

async function checkSlimImage(cwd: string, { id, log }: ScenarioContext): Promise<void> {
  const name = `node-linux-${process.arch}`;
  for (const [version, expected] of [
    ['20.0.0', /GONG-E001.*libatomic1.*status 64/s],
    ['24.23.0', /LINEARIZABLE\nstatus 0/],
  ] as const) {
    await runShellScript(`npm install --prefix . --ignore-scripts ${name}@${version}`, cwd, id);
    const node = path.join(cwd, 'node_modules', name, 'bin/node');
    await requireInContainer({ recipe: SLIM, node }, `${RUN} --duration 3s`, expected, id);
  }
  log('without libatomic, Node.js 20 names the package, and Node.js 24 runs Gong itself');
}

interface CiJob {
  /** The commands of a GitLab job. */
  readonly script?: readonly string[];
  /** The steps of a GitHub job. */
  readonly steps?: readonly { readonly run?: string; readonly if?: string }[];
}

/** Returns the commands of each job of a workflow, by its name. The conditional step needs GitHub's API. */
function listJobs(workflow: string): readonly (readonly [string, readonly string[]])[] {
  const document = parseAllDocuments(workflow).at(-1)?.toJS();
  return Object.entries<CiJob>(document.jobs ?? document).flatMap(([name, { script, steps }]) => {
    const commands =
      script ?? steps?.flatMap((step) => (step.if === undefined ? (step.run ?? []) : []));
    return commands === undefined ? [] : [[name, commands] as const];
  });
}

/** npm 12 installs the package, and runs each generated job in a fresh clone of the project. */
async function checkCiJobs(parent: string, { id, log }: ScenarioContext): Promise<void> {
  const tools = path.join(parent, 'tools');
  await mkdir(tools);
  // npm 12 does not support Node.js 20. The generated jobs use Node.js 24.
  const node = `node-linux-${process.arch}`;
  await runShellScript(`npm install --prefix . --ignore-scripts npm@12 ${node}@24.23.0`, tools, id);
  const bins = `${tools}/node_modules/${node}/bin:${tools}/node_modules/.bin`;
  const shell = (script: string, cwd: string) =>
    runShellScript(`set -e; PATH=${bins}:$PATH; ${script}`, cwd, id, { CI: 'true' });
  for (const [service, template] of Object.entries(CI_WORKFLOW_TEMPLATES)) {
    const project = path.join(parent, service);
    await cp(STORE, path.join(project, 'store.mjs'));
    await cp(await packTarball(id), path.join(project, 'gong.tgz'));
    await writeFile(path.join(project, '.gitignore'), 'node_modules\nresults\n');
    await shell(
      `npm --version | grep '^12\\.'; npm init -y; npm install ./gong.tgz
      npx gong init --yes --no-check --nodes 1 --start 'node store.mjs {port} {data}' --ci ${service}
      git init; git add .; git -c user.name=test -c user.email=test@localhost commit -m test`,
      project,
    );
    const file = template.locate('');
    const jobs = listJobs(await readFile(path.join(project, file), 'utf8'));
    must(jobs.length === 2, `${file} has ${jobs.length} jobs`);
    for (const [name, commands] of jobs) {
      const script = commands.join('\n').replace(/gong nightly.*/, 'gong nightly --budget 1m');
      must(!script.includes('sudo'), `${name} would change this machine:\n${script}`);
      await shell(`git clone ${service} ${name}; cd ${name}\n${script}`, parent);
      log(`${service}, ${name}: passed with npm 12`);
    }
  }
}

export const platforms: Scenario = {
  name: 'platforms',
  promise:
    'the package works, or names the remedy, under seccomp profiles and without libatomic, and ' +
    'each generated CI job passes with npm 12 in a fresh clone',
  needs: ['docker', 'seccomp'],
  nightlyOnly: 'it downloads npm and Node.js, and runs four nightly suites',
  async run(context) {
    await using directory = await createTempDirectory();
    await checkSeccomp(context);
    await checkSlimImage(directory.path, context);
    await checkCiJobs(directory.path, context);
  },
};
