/* mock-speaker NAME LATENCY_MS FILE: a PipeWire sink that reports a latency, as a Bluetooth loudspeaker does.
 *
 * FILE gets the left channel as floats at 48 kHz. Each sample is written at the position of the monotonic clock at which it is heard,
 * counted from EPOCH_NS in the environment, so the files of several servers can be compared. */
#include <fcntl.h>
#include <pipewire/pipewire.h>
#include <spa/param/audio/format-utils.h>
#include <spa/param/latency-utils.h>
#include <unistd.h>

enum { RATE = 48000, MAX_FRAMES = 8192 };

static struct pw_stream *stream;
static const struct spa_io_position *position;
static int64_t latency_ns;
static int64_t epoch_ns;
static int file;

static void on_io_changed(void *unused, uint32_t id, void *area, uint32_t size)
{
    if (id == SPA_IO_Position)
        position = area;
}

static void on_process(void *unused)
{
    static float left[MAX_FRAMES];
    struct pw_buffer *buffer;
    while ((buffer = pw_stream_dequeue_buffer(stream))) {
        const struct spa_data *data = buffer->buffer->datas;
        const float *pairs = SPA_PTROFF(data->data, data->chunk->offset, float);
        size_t frames = SPA_MIN(data->chunk->size / (2 * sizeof(float)), (size_t)MAX_FRAMES);
        int64_t heard_ns = position->clock.nsec + latency_ns - epoch_ns;
        int64_t first = heard_ns * RATE / SPA_NSEC_PER_SEC + position->clock.duration;
        for (size_t i = 0; i < frames; i++)
            left[i] = pairs[2 * i];
        if (pwrite(file, left, frames * sizeof(float), first * sizeof(float)) < 0)
            _exit(1);
        pw_stream_queue_buffer(stream, buffer);
    }
}

/* The latency reaches the ports only if it is set after they have been made. */
static void on_param_changed(void *unused, uint32_t id, const struct spa_pod *param)
{
    uint8_t space[512];
    struct spa_pod_builder builder = SPA_POD_BUILDER_INIT(space, sizeof space);
    struct spa_latency_info latency = {
        .direction = SPA_DIRECTION_INPUT, .min_quantum = 1, .max_quantum = 1, .min_ns = latency_ns, .max_ns = latency_ns};
    if (id != SPA_PARAM_Format || !param)
        return;
    const struct spa_pod *update = spa_latency_build(&builder, SPA_PARAM_Latency, &latency);
    pw_stream_update_params(stream, &update, 1);
}

int main(int argc, char **argv)
{
    static const struct pw_stream_events events = {
        PW_VERSION_STREAM_EVENTS, .io_changed = on_io_changed, .param_changed = on_param_changed, .process = on_process};
    struct spa_audio_info_raw stereo = {
        .format = SPA_AUDIO_FORMAT_F32, .rate = RATE, .channels = 2, .position = {SPA_AUDIO_CHANNEL_FL, SPA_AUDIO_CHANNEL_FR}};
    uint8_t space[2048];
    struct spa_pod_builder builder = SPA_POD_BUILDER_INIT(space, sizeof space);
    const char *epoch = getenv("EPOCH_NS");
    if (argc != 4 || !epoch)
        return 2;
    epoch_ns = atoll(epoch);
    latency_ns = atoll(argv[2]) * SPA_NSEC_PER_MSEC;
    file = open(argv[3], O_WRONLY | O_CREAT, 0644);

    pw_init(NULL, NULL);
    struct pw_main_loop *loop = pw_main_loop_new(NULL);
    struct pw_properties *properties = pw_properties_new("media.class", "Audio/Sink", "node.name", argv[1], "node.description", argv[1],
                                                         "node.want-driver", "true", "priority.session", "1000", NULL);
    stream = pw_stream_new_simple(pw_main_loop_get_loop(loop), argv[1], properties, &events, NULL);
    const struct spa_pod *format = spa_format_audio_raw_build(&builder, SPA_PARAM_EnumFormat, &stereo);
    pw_stream_connect(stream, PW_DIRECTION_INPUT, PW_ID_ANY, PW_STREAM_FLAG_MAP_BUFFERS | PW_STREAM_FLAG_RT_PROCESS, &format, 1);
    return pw_main_loop_run(loop);
}
