/* Keeps libopus from asking for fused multiply-add on arm64. -U would not do: GCC defines the macro anew in arm_neon.h. */
#ifndef __ASSEMBLER__ /* every crate gets this, and ring has assembly */
#include <arm_neon.h>
#undef __ARM_FEATURE_FMA
#endif
