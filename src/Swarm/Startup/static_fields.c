// Allocates the static fields of all types in one step (docs/decisions/0092-native-startup.md).
//
// Before Main, the runtime allocates one pinned object for each type with static references. The program has 24,000 such types,
// and a pinned allocation always takes the collector's slow path. The linker sends these calls here (--wrap).

#include <stddef.h>
#include <stdint.h>
#include <sys/mman.h>

// The layouts below are those of this version of the module header. With any other, the runtime allocates as usual.
enum { KnownVersion = 16, StaticsSection = 201, Pinned = 0x40, Uninitialized = 1, Flags = 3, PageSize = 4096 };

typedef struct {
    uint32_t flags;
    uint32_t size;
    const void *base;
    uint64_t counts;
} Type;

typedef struct {
    int32_t id;
    int32_t flags;
    const int32_t *start;
    const int32_t *end;
} Section;

typedef struct {
    uint32_t signature;
    uint16_t major, minor;
    uint32_t flags;
    uint16_t section_count;
    uint8_t section_size, section_type;
    Section sections[];
} Module;

extern const Module __ReadyToRunHeader;
void __real_RhAllocateNewObject(const Type *type, uint32_t flags, void **result);

// The objects that have not been handed out. Both pointers are constant once a second thread runs managed code.
static char *next, *end;
static int is_prepared;

static const void *follow(const int32_t *relative) { return (const char *)relative + *relative; }

// An entry of the section points to a cell, which points to the type of the object until the runtime has initialized it.
static const Type *type_of(const int32_t *entry) {
    uintptr_t cell = (uintptr_t)follow(follow(entry));
    return cell & Uninitialized ? (const Type *)(cell & ~(uintptr_t)Flags) : NULL;
}

static const Section *find_statics(const Module *module) {
    if (module->major != KnownVersion || module->section_size != sizeof(Section)) {
        return NULL;
    }

    for (int i = 0; i < module->section_count; i++) {
        if (module->sections[i].id == StaticsSection) {
            return &module->sections[i];
        }
    }

    return NULL;
}

// Allocates one object as large as all of them, and divides it. The collector walks the pinned heap by the size of each
// object and keeps no other record of them, so the heap is then the same as after separate allocations.
static void prepare(const Section *statics) {
    static Type block;
    for (const int32_t *entry = statics->start; entry < statics->end; entry++) {
        block.size += type_of(entry) ? type_of(entry)->size : 0;
    }

    __real_RhAllocateNewObject(&block, Pinned, (void **)&next);
    if (!next) {
        return;
    }

    // One call maps the pages faster than a fault for each. Kernels before 5.14 refuse it, and then the faults do the work.
    (void)madvise((void *)((uintptr_t)next & -(uintptr_t)PageSize), block.size, MADV_POPULATE_WRITE);
    end = next;
    for (const int32_t *entry = statics->start; entry < statics->end; entry++) {
        const Type *type = type_of(entry);
        if (type) {
            *(const Type **)end = type;
            end += type->size;
        }
    }
}

void __wrap_RhAllocateNewObject(const Type *type, uint32_t flags, void **result) {
    if (!is_prepared) {
        is_prepared = 1;
        const Section *statics = find_statics(&__ReadyToRunHeader);
        if (statics) {
            prepare(statics);
        }
    }

    if (next != end) {
        if (flags == Pinned && *(const Type **)next == type) {
            *result = next;
            next += type->size;
            return;
        }

        // Another allocation may start a collection, which would free the rest.
        next = end;
    }

    __real_RhAllocateNewObject(type, flags, result);
}
