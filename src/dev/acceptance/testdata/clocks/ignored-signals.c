/* Executes its arguments if waits survive a stream of ignored signals, and still time out. */
#include <errno.h>
#include <signal.h>
#include <sys/epoll.h>
#include <unistd.h>

static void handle(int number) { (void)number; }

int main(int count, char **arguments) {
  (void)count;
  signal(SIGUSR1, SIG_IGN);
  pid_t parent = getpid(), sender = fork();
  for (int i = 0; sender == 0; i++) {
    usleep(20000);
    if (kill(parent, i % 2 ? SIGWINCH : SIGUSR1) != 0) return 0;
  }
  struct epoll_event event;
  int poller = epoll_create1(EPOLL_CLOEXEC);
  if (epoll_wait(poller, &event, 1, 300) != 0) return 1;
  sigset_t none;
  sigemptyset(&none);
  if (sigtimedwait(&none, NULL, &(struct timespec){0, 300000000}) != -1 || errno != EAGAIN) return 2;
  signal(SIGWINCH, handle);
  if (epoll_wait(poller, &event, 1, -1) != -1 || errno != EINTR) return 3;
  kill(sender, SIGKILL);
  return execv(arguments[1], arguments + 1);
}
