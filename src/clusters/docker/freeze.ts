import type Dockerode from 'dockerode';

const ATTEMPTS_MAX = 10;

/**
 * Pauses all processes of a container, with retries. With cgroup v1, freezing can fail on a busy
 * machine while the processes fork; the engine then resumes them all.
 */
export async function freeze(container: Pick<Dockerode.Container, 'pause'>): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      await container.pause();
      return;
    } catch (error) {
      const isBusy = error instanceof Error && error.message.includes('unable to freeze');
      if (!isBusy || attempt === ATTEMPTS_MAX) throw error;
    }
  }
}
