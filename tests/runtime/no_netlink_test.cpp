#include <gtest/gtest.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>

#include "orrery/runtime/uv/listen_address.h"

namespace orrery::runtime {
namespace {

/// Prevents this process from opening netlink sockets, like systemd's RestrictAddressFamilies.
bool ForbidNetlink() {
  sock_filter rules[] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_socket, 0, 3),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, args[0])),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, AF_NETLINK, 0, 1),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EAFNOSUPPORT),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
  };
  const sock_fprog program{std::size(rules), rules};
  return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
         prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0 && socket(AF_NETLINK, SOCK_RAW, 0) < 0;
}

TEST(ListenAddressTest, FindsTheAddressOfThisMachineWithoutNetlink) {
  const std::string host = AddressOfThisMachine();
  if (host.contains(':')) GTEST_SKIP() << "this machine has no IPv4 address";
  enum { kSame = 0, kOther = 1, kMayNot = 2 };
  const pid_t child = fork();
  if (child == 0) _exit(!ForbidNetlink() ? kMayNot : AddressOfThisMachine() == host ? kSame : kOther);
  int status = 0;
  ASSERT_EQ(waitpid(child, &status, 0), child);
  ASSERT_TRUE(WIFEXITED(status));
  if (WEXITSTATUS(status) == kMayNot) GTEST_SKIP() << "the system allows no such filter";
  EXPECT_EQ(WEXITSTATUS(status), kSame) << host;
}

}  // namespace
}  // namespace orrery::runtime
