/* A sound card for libasound that knows only 44.1 kHz, is in use if CARD_BUSY is set, and never takes any sound if CARD_STUCK is. */
#include <alsa/asoundlib.h>
#include <alsa/pcm_external.h>
#include <sys/timerfd.h>

static int nothing(snd_pcm_ioplug_t *io) { return 0; }

/* Each tick of the timer plays 441 frames. */
static snd_pcm_sframes_t pointer(snd_pcm_ioplug_t *io) {
    uint64_t ticks = 0;
    int moves = read(io->poll_fd, &ticks, sizeof ticks) > 0 && io->state == SND_PCM_STATE_RUNNING && !getenv("CARD_STUCK");
    return (io->hw_ptr + (moves ? 441 : 0)) % io->buffer_size;
}

static int revents(snd_pcm_ioplug_t *io, struct pollfd *fds, unsigned count, unsigned short *events) {
    *events = POLLOUT;
    return 0;
}

static const snd_pcm_ioplug_callback_t callbacks = {.start = nothing, .stop = nothing, .pointer = pointer, .poll_revents = revents};

SND_PCM_PLUGIN_DEFINE_FUNC(card) {
    if (getenv("CARD_BUSY")) return -EBUSY;
    snd_pcm_ioplug_t *io = calloc(1, sizeof *io);
    int timer = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK);
    timerfd_settime(timer, 0, &(struct itimerspec){{0, 10000000}, {0, 10000000}}, NULL);
    *io = (snd_pcm_ioplug_t){
        .version = SND_PCM_IOPLUG_VERSION, .name = "card", .poll_fd = timer, .poll_events = POLLIN, .callback = &callbacks};
    int error = snd_pcm_ioplug_create(io, name, stream, mode);
    if (error < 0) return error;
    unsigned access = SND_PCM_ACCESS_RW_INTERLEAVED, format = SND_PCM_FORMAT_S16;
    snd_pcm_ioplug_set_param_list(io, SND_PCM_IOPLUG_HW_ACCESS, 1, &access);
    snd_pcm_ioplug_set_param_list(io, SND_PCM_IOPLUG_HW_FORMAT, 1, &format);
    snd_pcm_ioplug_set_param_minmax(io, SND_PCM_IOPLUG_HW_CHANNELS, 2, 2);
    snd_pcm_ioplug_set_param_minmax(io, SND_PCM_IOPLUG_HW_RATE, 44100, 44100);
    snd_pcm_ioplug_set_param_minmax(io, SND_PCM_IOPLUG_HW_PERIOD_BYTES, 256, 65536);
    snd_pcm_ioplug_set_param_minmax(io, SND_PCM_IOPLUG_HW_PERIODS, 2, 16);
    *pcmp = io->pcm;
    return 0;
}
SND_PCM_PLUGIN_SYMBOL(card);
