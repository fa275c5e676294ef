// Makes the runtime's descriptions of types read-only (docs/decisions/0064-idle-memory.md).
//
// The compiler puts these 18 MB among the writable data, because they contain pointers. They are never written. In a mapping
// of their own, an idle daemon can release their pages like those of its code.

#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>

// The compiler sorts its output by kind. Between these two lie method tables, dispatch maps and generic dictionaries.
extern char first[] __asm__("_ZTV6Object");
extern char last[] __asm__("__GCStaticEEType_");

__attribute__((constructor)) static void protect_type_data(void) {
    uintptr_t page = (uintptr_t)getpagesize();
    uintptr_t start = ((uintptr_t)first + page - 1) & -page, end = (uintptr_t)last & -page;

    // After a failure the pages stay writable, which only costs memory.
    if (start < end) {
        (void)mprotect((void *)start, end - start, PROT_READ);
    }
}
