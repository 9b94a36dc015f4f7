#!/usr/bin/env bash
# Regenerates the seeds of the `upload` fuzz target with ffmpeg.
#
# The seeds are small, so that most mutations hit a header or a tag. Most are at 48 kHz, because building a resampler takes longer
# than parsing a file.
set -euo pipefail
cd "$(dirname "$0")"
mkdir -p corpus/upload
cd corpus/upload

seed() { # seed FILE SECONDS [FFMPEG OPTION...]
    ffmpeg -nostdin -v error -y -f lavfi -i "sine=1000:sample_rate=48000:duration=$2" "${@:3}" \
        -metadata title=Söng -metadata artist=Band -metadata album=Album -flags +bitexact "$1"
}
artwork=(-f lavfi -i color=size=2x2:rate=1:duration=1 -map 0 -map 1 -c:v png -disposition:v attached_pic)
gain=(-metadata REPLAYGAIN_TRACK_GAIN=-3.0dB -metadata REPLAYGAIN_TRACK_PEAK=0.5)

seed artwork.flac 0.02 "${artwork[@]}" "${gain[@]}" -frame_size 256 -metadata_header_padding 16
seed stereo-24.flac 0.005 -ac 2 -sample_fmt s32 -ar 44100 -metadata_header_padding 0

seed s16.wav 0.002 -ac 2
seed surround-24.wav 0.001 -ac 6 -c:a pcm_s24le
seed float-rf64.wav 0.002 -c:a pcm_f32le -rf64 always
seed ima.wav 0.01 -c:a adpcm_ima_wav -block_size 128
seed ms.wav 0.01 -c:a adpcm_ms -block_size 128
seed mp3.wav 0.05 -c:a libmp3lame -b:a 32k
seed artwork-id3.aiff 0.002 "${artwork[@]}" -write_id3v2 1
seed ima4.aiff 0.005 -c:a adpcm_ima_qt

seed artwork-id3v24.mp3 0.08 "${artwork[@]}" "${gain[@]}" -b:a 32k
seed id3v23-id3v1.mp3 0.08 -ac 2 -b:a 32k -id3v2_version 3 -write_id3v1 1 -write_xing 0
seed untagged.mp2 0.1 -b:a 32k

seed id3.aac 0.08 -b:a 16k -write_id3v2 1
seed untagged.aac 0.08 -ac 2 -b:a 16k

seed s16.caf 0.002 -ac 2
seed ima4.caf 0.005 -c:a adpcm_ima_qt
seed alac.caf 0.005 -c:a alac

seed s24be.mov 0.002 -c:a pcm_s24be
seed alac-keys.mov 0.005 -c:a alac -movflags +use_metadata_tags
seed artwork.m4a 0.08 "${artwork[@]}" -b:a 16k -movflags +faststart
seed fragmented.m4a 0.08 -b:a 16k -movflags +empty_moov -frag_duration 40000
