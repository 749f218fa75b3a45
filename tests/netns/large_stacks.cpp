// Linked into inquestd under the thread sanitizer, which keeps its own data on each thread's stack.
// The stacks that knet asks for are then too small, so its threads keep the default size.
#include <cstddef>
#include <pthread.h>

extern "C" int pthread_attr_setstacksize(pthread_attr_t*, std::size_t) noexcept { return 0; }
