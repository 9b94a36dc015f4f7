// SPDX-License-Identifier: GPL-2.0 OR MIT
/*
 * Mock sound cards that behave like those of a Raspberry Pi. For the virtual machines of `make test-box` only.
 *
 *     insmod cards.ko cards=vc4hdmi0,Headphones screen=0
 *
 * The cards are numbered in the order given. Each plays by CLOCK_MONOTONIC_RAW, which NTP cannot
 * bend any more than a real card's crystal, and records its left channel as 16-bit samples in
 * /sys/kernel/debug/cards/ID.RATE.
 *
 * All recordings begin when the module is loaded, and a card that is not running records silence.
 * A position in a recording is therefore the true time at which that sample was played.
 *
 * Each card has a mixer, whose settings are stored but have no effect on the recording.
 */
#include <linux/debugfs.h>
#include <linux/hrtimer.h>
#include <linux/module.h>
#include <linux/platform_device.h>
#include <linux/vmalloc.h>
#include <sound/control.h>
#include <sound/core.h>
#include <sound/pcm.h>
#include <sound/tlv.h>

#define MAX_CARDS 8
#define RECORDED_SECONDS 300
/* The mixer's volume goes from -60 dB to 0 dB, in steps of 1 dB. */
#define FULL_VOLUME 60

struct model {
	const char *id;		/* as in hw:CARD=id */
	const char *driver;	/* alsa-lib picks a file in /usr/share/alsa/cards by this */
	const char *name, *pcm_name;
	snd_pcm_format_t format;	/* the only one that the card takes */
	unsigned int rate;	/* likewise */
	unsigned int step;	/* the position moves by this many frames at a time */
	bool needs_screen;
};

static const struct model models[] = {
	/* An I2S HAT, whose position is exact. */
	{ "Exact", "exact", "Exact HAT", "Exact HiFi", SNDRV_PCM_FORMAT_S16_LE, 48000, 1 },
	/* The headphone jack, whose firmware reports about every 10 ms (bcm2835-pcm.c). */
	{ "Headphones", "bcm2835_headpho", "bcm2835 Headphones", "bcm2835 Headphones",
	  SNDRV_PCM_FORMAT_S16_LE, 48000, 480 },
	/* HDMI takes only IEC958 frames, and cannot be opened without a screen. */
	{ "vc4hdmi0", "vc4-hdmi", "vc4-hdmi-0", "MAI PCM i2s-hifi-0",
	  SNDRV_PCM_FORMAT_IEC958_SUBFRAME_LE, 48000, 1, true },
	/* A USB DAC whose position moves once per transfer of 6 ms. */
	{ "Dongle", "dongle", "Acme USB Dongle", "USB Audio", SNDRV_PCM_FORMAT_S16_LE, 48000, 288 },
	/* The coarsest position that lanradio supports: 20 ms. */
	{ "Coarse", "dongle", "Acme Coarse Dongle", "USB Audio", SNDRV_PCM_FORMAT_S16_LE, 48000, 960 },
	/* A USB DAC that has only 44.1 kHz and packed 24-bit samples. */
	{ "Dac44", "dac", "Acme CD DAC", "USB Audio", SNDRV_PCM_FORMAT_S24_3LE, 44100, 1 },
};

static char *wanted[MAX_CARDS];
static int wanted_count;
module_param_array_named(cards, wanted, charp, &wanted_count, 0444);
MODULE_PARM_DESC(cards, "The ids of the cards to create");

static bool screen = true;
module_param(screen, bool, 0644);
MODULE_PARM_DESC(screen, "Whether a screen is plugged into HDMI");

struct card {
	const struct model *model;
	struct snd_pcm_substream *stream;
	struct hrtimer interrupt;
	bool running;
	u64 started_ns;		/* when the stream was last started */
	u64 taken;		/* frames taken from the buffer since then */
	u64 periods;		/* periods reported since then */
	struct debugfs_blob_wrapper recording;
	long mixer[2];		/* the volume and the switch */
};

static struct card cards[MAX_CARDS];
static u64 loaded_ns;

static u64 frames_in(const struct card *card, u64 ns)
{
	return ns * card->model->rate / NSEC_PER_SEC;
}

/* How many frames have really been played since the start. */
static u64 true_position(const struct card *card)
{
	return frames_in(card, ktime_get_raw_ns() - card->started_ns);
}

/* The top 16 bits of a frame's left sample. */
static s16 left_sample(snd_pcm_format_t format, const u8 *frame)
{
	if (format == SNDRV_PCM_FORMAT_S16_LE)
		return *(const s16 *)frame;
	if (format == SNDRV_PCM_FORMAT_S24_3LE)
		return frame[1] | frame[2] << 8;
	return *(const u32 *)frame >> 12;	/* IEC958 has the sample in bits 4 to 27 */
}

/* Moves the frames up to this position from ALSA's buffer to their place in the recording. */
static void record(struct card *card, u64 position)
{
	struct snd_pcm_runtime *runtime = card->stream->runtime;
	u64 start = frames_in(card, card->started_ns - loaded_ns);
	s16 *samples = card->recording.data;

	for (; card->taken < position; card->taken++) {
		u8 *frame = runtime->dma_area + frames_to_bytes(runtime, card->taken % runtime->buffer_size);
		u64 at = start + card->taken;

		if (at < RECORDED_SECONDS * card->model->rate) {
			samples[at] = left_sample(card->model->format, frame);
			card->recording.size = (at + 1) * sizeof(s16);
		}
	}
}

/* The time until the first step at or after the end of the current period. */
static ktime_t until_interrupt(const struct card *card)
{
	u64 due = roundup((card->periods + 1) * card->stream->runtime->period_size, card->model->step);
	u64 now = true_position(card);

	return NSEC_PER_USEC + (due > now ? (due - now) * NSEC_PER_SEC / card->model->rate : 0);
}

static enum hrtimer_restart on_interrupt(struct hrtimer *timer)
{
	struct card *card = container_of(timer, struct card, interrupt);
	u64 periods;

	if (!card->running)
		return HRTIMER_NORESTART;
	periods = rounddown(true_position(card), card->model->step) / card->stream->runtime->period_size;
	if (periods > card->periods) {
		card->periods = periods;
		snd_pcm_period_elapsed(card->stream);	/* stops the stream if it has run dry */
	}
	if (!card->running)
		return HRTIMER_NORESTART;
	hrtimer_set_expires(timer, ktime_add(ktime_get(), until_interrupt(card)));
	return HRTIMER_RESTART;
}

static int card_open(struct snd_pcm_substream *stream)
{
	struct card *card = stream->private_data;
	const struct model *model = card->model;

	if (model->needs_screen && !screen)
		return -ENOTSUPP;	/* the "error 524" of vc4-hdmi */
	card->stream = stream;
	stream->runtime->hw = (struct snd_pcm_hardware){
		.info = SNDRV_PCM_INFO_INTERLEAVED | SNDRV_PCM_INFO_MMAP | SNDRV_PCM_INFO_MMAP_VALID |
			SNDRV_PCM_INFO_BLOCK_TRANSFER | (model->step > 1 ? SNDRV_PCM_INFO_BATCH : 0),
		.formats = pcm_format_to_bits(model->format),
		.rates = SNDRV_PCM_RATE_CONTINUOUS, .rate_min = model->rate, .rate_max = model->rate,
		.channels_min = 2, .channels_max = 2,
		.buffer_bytes_max = 128 << 10,
		.period_bytes_min = 1024, .period_bytes_max = 128 << 10,
		.periods_min = 1, .periods_max = 128,
	};
	return 0;
}

static int card_halt(struct snd_pcm_substream *stream)
{
	struct card *card = stream->private_data;

	hrtimer_cancel(&card->interrupt);
	card->taken = card->periods = 0;
	return 0;
}

static int card_trigger(struct snd_pcm_substream *stream, int command)
{
	struct card *card = stream->private_data;

	card->running = command == SNDRV_PCM_TRIGGER_START;
	if (card->running) {
		card->started_ns = ktime_get_raw_ns();
		card->taken = card->periods = 0;
		hrtimer_start(&card->interrupt, until_interrupt(card), HRTIMER_MODE_REL);
	}
	return 0;
}

static snd_pcm_uframes_t card_pointer(struct snd_pcm_substream *stream)
{
	struct card *card = stream->private_data;

	if (card->running) {
		u64 position = true_position(card);

		record(card, rounddown(position, card->model->step));
		/* Like the real drivers, make up for the coarse position in the reported delay. */
		stream->runtime->delay = -(snd_pcm_sframes_t)(position - card->taken);
	}
	return card->taken % stream->runtime->buffer_size;
}

static const struct snd_pcm_ops card_ops = {
	.open = card_open,
	.close = card_halt,
	.prepare = card_halt,
	.sync_stop = card_halt,
	.trigger = card_trigger,
	.pointer = card_pointer,
};

static int volume_info(struct snd_kcontrol *control, struct snd_ctl_elem_info *info)
{
	info->type = SNDRV_CTL_ELEM_TYPE_INTEGER;
	info->count = 1;
	info->value.integer.min = 0;
	info->value.integer.max = FULL_VOLUME;
	return 0;
}

static int mixer_get(struct snd_kcontrol *control, struct snd_ctl_elem_value *value)
{
	const struct card *card = snd_kcontrol_chip(control);

	value->value.integer.value[0] = card->mixer[control->private_value];
	return 0;
}

static int mixer_put(struct snd_kcontrol *control, struct snd_ctl_elem_value *value)
{
	struct card *card = snd_kcontrol_chip(control);

	card->mixer[control->private_value] = value->value.integer.value[0];
	return 1;
}

static const DECLARE_TLV_DB_SCALE(volume_scale, -100 * FULL_VOLUME, 100, 0);

static const struct snd_kcontrol_new mixer[] = {
	{ .iface = SNDRV_CTL_ELEM_IFACE_MIXER, .name = "PCM Playback Volume", .private_value = 0,
	  .access = SNDRV_CTL_ELEM_ACCESS_READWRITE | SNDRV_CTL_ELEM_ACCESS_TLV_READ, .tlv.p = volume_scale,
	  .info = volume_info, .get = mixer_get, .put = mixer_put },
	{ .iface = SNDRV_CTL_ELEM_IFACE_MIXER, .name = "PCM Playback Switch", .private_value = 1,
	  .info = snd_ctl_boolean_mono_info, .get = mixer_get, .put = mixer_put },
};

/* Nothing is freed after an error, and the module cannot be unloaded: the guest is thrown away. */
static int __init add_card(struct device *parent, struct dentry *folder, int number, const struct model *model)
{
	struct card *card = &cards[number];
	struct snd_card *alsa;
	struct snd_pcm *pcm;
	char file[32];
	int i, error;

	card->model = model;
	hrtimer_init(&card->interrupt, CLOCK_MONOTONIC, HRTIMER_MODE_REL);
	card->interrupt.function = on_interrupt;
	card->recording.data = vzalloc(RECORDED_SECONDS * model->rate * sizeof(s16));
	if (!card->recording.data)
		return -ENOMEM;
	snprintf(file, sizeof(file), "%s.%u", model->id, model->rate);
	debugfs_create_blob(file, 0444, folder, &card->recording);

	error = snd_card_new(parent, number, model->id, THIS_MODULE, 0, &alsa);
	if (error)
		return error;
	strscpy(alsa->driver, model->driver, sizeof(alsa->driver));
	strscpy(alsa->shortname, model->name, sizeof(alsa->shortname));
	strscpy(alsa->longname, model->name, sizeof(alsa->longname));

	card->mixer[0] = FULL_VOLUME;
	card->mixer[1] = 1;
	/* HDMI has no volume of its own; alsa-lib adds one in software. */
	for (i = 0; i < ARRAY_SIZE(mixer) && !model->needs_screen; i++) {
		error = snd_ctl_add(alsa, snd_ctl_new1(&mixer[i], card));
		if (error)
			return error;
	}

	error = snd_pcm_new(alsa, model->pcm_name, 0, 1, 0, &pcm);
	if (error)
		return error;
	pcm->private_data = card;
	strscpy(pcm->name, model->pcm_name, sizeof(pcm->name));
	snd_pcm_set_ops(pcm, SNDRV_PCM_STREAM_PLAYBACK, &card_ops);
	snd_pcm_set_managed_buffer_all(pcm, SNDRV_DMA_TYPE_VMALLOC, NULL, 0, 0);
	return snd_card_register(alsa);
}

static int __init cards_init(void)
{
	struct platform_device *parent = platform_device_register_simple("cards", 0, NULL, 0);
	struct dentry *folder = debugfs_create_dir("cards", NULL);
	int number, i, error = PTR_ERR_OR_ZERO(parent);

	loaded_ns = ktime_get_raw_ns();
	for (number = 0; number < wanted_count && !error; number++) {
		error = -EINVAL;	/* unless there is such a model */
		for (i = 0; i < ARRAY_SIZE(models); i++)
			if (!strcmp(models[i].id, wanted[number]))
				error = add_card(&parent->dev, folder, number, &models[i]);
	}
	return error;
}
module_init(cards_init);

MODULE_DESCRIPTION("Mock sound cards that behave like those of a Raspberry Pi");
MODULE_LICENSE("Dual MIT/GPL");
