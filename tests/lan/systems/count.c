/* A plugin for qemu-user: counts the instructions of all threads, in a file that can be read while the program runs.
 * Debian has no package with qemu-plugin.h, so the three functions are declared here. */
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>

size_t qemu_plugin_tb_n_insns(const void *block);
void qemu_plugin_register_vcpu_tb_trans_cb(uint64_t plugin, void (*)(uint64_t, void *));
void qemu_plugin_register_vcpu_tb_exec_cb(void *block, void (*)(unsigned, void *), int flags, void *data);

int qemu_plugin_version = 1;

/* One for each thread, so that none has to be atomic. */
enum { THREADS = 512 };
static uint64_t *counts;

static void executed(unsigned thread, void *length) { counts[thread % THREADS] += (size_t)length; }

static void translated(uint64_t plugin, void *block) {
    qemu_plugin_register_vcpu_tb_exec_cb(block, executed, 0, (void *)qemu_plugin_tb_n_insns(block));
}

int qemu_plugin_install(uint64_t plugin, const void *info, int count, char **arguments) {
    counts = mmap(NULL, THREADS * sizeof *counts, PROT_READ | PROT_WRITE, MAP_SHARED, open(getenv("COUNTS"), O_RDWR), 0);
    qemu_plugin_register_vcpu_tb_trans_cb(plugin, translated);
    return counts == MAP_FAILED;
}
