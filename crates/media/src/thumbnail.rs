//! Scaling of artwork for lists.
//!
//! A picture's header can claim any size, so it is checked against the limits before anything is decoded. At those limits, one picture
//! takes about 130 MiB.

use std::io::Cursor;

use image::codecs::jpeg::JpegEncoder;
use image::codecs::png::PngEncoder;
use image::imageops::{FilterType, resize};
use image::metadata::Orientation;
use image::{DynamicImage, ImageDecoder, ImageReader, Limits, RgbImage, RgbaImage};
use zune_jpeg::zune_core::bytestream::ZCursor;
use zune_jpeg::zune_core::colorspace::ColorSpace;
use zune_jpeg::zune_core::options::DecoderOptions;
use zune_jpeg::{JpegDecoder, JpegScale};

use crate::guard::guarded;
use crate::picture::Picture;

/// The longest side that a thumbnail can have, in pixels.
pub const MAX_SIDE: u32 = 1_024;
/// The most pixels of a picture that is scaled. Shops deliver up to 4,000 by 4,000.
const MAX_PIXELS: u64 = 4_096 * 4_096;
/// The longest side of such a picture. Scaling takes memory for each column, however few rows there are.
const MAX_SOURCE_SIDE: u32 = 8_192;
/// The most bytes that those pixels may take, and the most that a decoder may allocate for anything else.
const MAX_DECODED_BYTES: u64 = 64 << 20;
const JPEG_QUALITY: u8 = 80;

/// Scales a picture down to fit a square of `side` pixels, and turns it upright. The result is a JPEG, or a PNG if it is transparent.
/// `None` if the picture is damaged or too large.
pub fn scale(picture: &Picture, side: u32) -> Option<Picture> {
    let side = side.clamp(1, MAX_SIDE);
    let work = || {
        let (pixels, orientation) = decode(picture, side)?;
        let is_opaque = pixels.pixels().all(|pixel| pixel[3] == u8::MAX);
        let mut small = DynamicImage::from(shrink(pixels, side));
        small.apply_orientation(orientation);
        let mut bytes = Vec::new();
        let written = if is_opaque {
            let encoder = JpegEncoder::new_with_quality(&mut bytes, JPEG_QUALITY);
            small.into_rgb8().write_with_encoder(encoder)
        } else {
            small.write_with_encoder(PngEncoder::new(&mut bytes))
        };
        written.ok()?;
        Picture::from_vec(bytes)
    };
    guarded(work).ok()?
}

fn decode(picture: &Picture, side: u32) -> Option<(RgbaImage, Orientation)> {
    let reader = ImageReader::new(Cursor::new(picture.as_ref()));
    let mut reader = reader.with_guessed_format().ok()?;
    let mut limits = Limits::default();
    limits.max_alloc = Some(MAX_DECODED_BYTES);
    limits.max_image_width = Some(MAX_SOURCE_SIDE);
    limits.max_image_height = Some(MAX_SOURCE_SIDE);
    reader.limits(limits);
    let mut decoder = reader.into_decoder().ok()?;
    let (width, height) = decoder.dimensions();
    let pixels = u64::from(width) * u64::from(height);
    if !(1..=MAX_PIXELS).contains(&pixels) || decoder.total_bytes() > MAX_DECODED_BYTES {
        return None;
    }
    let orientation = decoder.orientation().unwrap_or(Orientation::NoTransforms);
    let pixels = match picture.media_type() {
        "image/jpeg" => decode_jpeg(picture.as_ref(), width.max(height) / side)?,
        _ => DynamicImage::from_decoder(decoder).ok()?.into_rgba8(),
    };
    Some((pixels, orientation))
}

/// Decodes a JPEG that is `excess` times as wide as it is needed. A fraction of its size takes a fraction of the time and memory.
fn decode_jpeg(bytes: &[u8], excess: u32) -> Option<RgbaImage> {
    let scale = match excess {
        0..2 => None,
        2..4 => Some(JpegScale::Half),
        4..8 => Some(JpegScale::Quarter),
        8.. => Some(JpegScale::Eighth),
    };
    // zune-jpeg cannot make RGBA from a file that is stored as RGB.
    let options = DecoderOptions::default()
        .jpeg_set_out_colorspace(ColorSpace::RGB)
        .jpeg_set_scale(scale);
    // Stray bytes between the headers are common and harmless, whereas damaged pixels would show.
    let mut decoder =
        JpegDecoder::new_with_options(ZCursor::new(bytes), options.set_strict_mode(false));
    decoder.decode_headers().ok()?;
    decoder.set_options(options.set_strict_mode(true));
    let pixels = decoder.decode().ok()?;
    let (width, height) = decoder.output_dimensions()?;
    let pixels = RgbImage::from_raw(width as u32, height as u32, pixels)?;
    Some(DynamicImage::from(pixels).into_rgba8())
}

/// Colours are weighted by their opacity meanwhile. Otherwise those of invisible pixels would bleed into the edges.
fn shrink(mut pixels: RgbaImage, side: u32) -> RgbaImage {
    let longest = pixels.width().max(pixels.height());
    if longest <= side {
        return pixels;
    }
    let scaled =
        |length: u32| (u64::from(length) * u64::from(side)).div_ceil(longest.into()) as u32;
    let (width, height) = (scaled(pixels.width()), scaled(pixels.height()));
    map_translucent(&mut pixels, |colour, alpha| (colour * alpha + 127) / 255);
    let mut small = resize(&pixels, width, height, FilterType::Triangle);
    map_translucent(&mut small, |colour, alpha| colour * 255 / alpha.max(1));
    small
}

/// Replaces each colour of the pixels that are not opaque by a function of it and the pixel's opacity.
fn map_translucent(pixels: &mut RgbaImage, map: impl Fn(u32, u32) -> u32) {
    for pixel in pixels.pixels_mut().filter(|pixel| pixel[3] < u8::MAX) {
        let [colours @ .., alpha] = &mut pixel.0;
        for colour in colours {
            *colour = map((*colour).into(), (*alpha).into()).min(255) as u8;
        }
    }
}

#[cfg(test)]
mod tests {
    use image::{GenericImageView, GrayImage, ImageEncoder, ImageFormat, Rgb, Rgba};

    use super::*;

    const FORMATS: [ImageFormat; 3] = [ImageFormat::Jpeg, ImageFormat::Png, ImageFormat::WebP];
    const RED: [u8; 3] = [255, 0, 0];
    const BLUE: [u8; 3] = [0, 0, 255];

    /// Red on the left, and blue on the right.
    fn flag(width: u32, height: u32) -> RgbImage {
        RgbImage::from_fn(width, height, |x, _| {
            Rgb(if x < width / 2 { RED } else { BLUE })
        })
    }

    fn encode(pixels: impl Into<DynamicImage>, format: ImageFormat) -> Vec<u8> {
        let mut bytes = Cursor::new(Vec::new());
        pixels.into().write_to(&mut bytes, format).unwrap();
        bytes.into_inner()
    }

    fn scaled(bytes: &[u8], side: u32) -> Option<(&'static str, DynamicImage)> {
        let small = scale(&Picture::of(bytes).unwrap(), side)?;
        let pixels = image::load_from_memory(small.as_ref()).unwrap();
        Some((small.media_type(), pixels))
    }

    #[track_caller]
    fn assert_colour(pixels: &DynamicImage, (x, y): (u32, u32), expected: [u8; 3]) {
        let pixel = pixels.get_pixel(x, y);
        let is_close = (0..3).all(|at| pixel[at].abs_diff(expected[at]) < 16);
        assert!(is_close, "{pixel:?} at {x}, {y}");
    }

    #[test]
    fn picture_fits_the_square_keeps_its_shape_and_is_never_enlarged() {
        for format in FORMATS {
            let bytes = encode(flag(200, 100), format);
            for (side, width) in [(24, 24), (40, 40), (64, 64), (150, 150), (400, 200)] {
                let (media_type, small) = scaled(&bytes, side).unwrap();
                assert_eq!(media_type, "image/jpeg");
                assert_eq!(small.width(), width, "{format:?}");
                assert!(small.height().abs_diff(width / 2) <= 1, "{format:?}");
                assert_colour(&small, (1, 1), RED);
                assert_colour(&small, (width - 2, 1), BLUE);
            }
        }
        let line = encode(flag(500, 1), ImageFormat::Png);
        assert_eq!(scaled(&line, 20).unwrap().1.dimensions(), (20, 1));
        assert!(scaled(&encode(flag(8_193, 1), ImageFormat::Png), 20).is_none());
    }

    #[test]
    fn grey_jpeg_stays_grey() {
        let bytes = encode(
            GrayImage::from_pixel(64, 64, [90].into()),
            ImageFormat::Jpeg,
        );
        for side in [16, 64] {
            assert_colour(&scaled(&bytes, side).unwrap().1, (8, 8), [90; 3]);
        }
    }

    #[test]
    fn jpeg_that_is_stored_as_rgb_is_scaled() {
        let mut bytes = encode(flag(64, 64), ImageFormat::Jpeg);
        // Adobe's header with the transform 0 replaces that of JFIF, so the Y, Cb and Cr of red now stand for R, G and B.
        bytes.splice(2..20, *b"\xFF\xEE\0\x0EAdobe\0\x64\0\0\0\0\0");
        for side in [16, 64] {
            assert_colour(&scaled(&bytes, side).unwrap().1, (1, 1), [76, 85, 255]);
        }
    }

    #[test]
    fn photo_is_turned_as_its_first_exif_says() {
        // One entry: the orientation 6, which is a quarter turn clockwise.
        let exif = b"MM\0\x2A\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0\x06\0\0\0\0\0\0";
        let mut bytes = Vec::new();
        let mut encoder = JpegEncoder::new(&mut bytes);
        encoder.set_exif_metadata(exif.to_vec()).unwrap();
        flag(128, 64).write_with_encoder(encoder).unwrap();
        // A second segment, which has no entries.
        let tables = bytes.windows(2).position(|marker| marker == [0xFF, 0xDB]);
        let at = tables.unwrap();
        bytes.splice(
            at..at,
            *b"\xFF\xE1\0\x16Exif\0\0MM\0\x2A\0\0\0\x08\0\0\0\0\0\0",
        );
        let (_, small) = scaled(&bytes, 64).unwrap();
        assert_eq!(small.dimensions(), (32, 64));
        assert_colour(&small, (16, 4), RED);
        assert_colour(&small, (16, 60), BLUE);
    }

    #[test]
    fn transparency_is_kept_and_invisible_colours_do_not_bleed() {
        let pixel = |x, _| {
            Rgba(if x < 45 {
                [255, 0, 0, 255]
            } else {
                [0, 255, 0, 0]
            })
        };
        for format in [ImageFormat::Png, ImageFormat::WebP] {
            let bytes = encode(RgbaImage::from_fn(100, 100, pixel), format);
            let (media_type, small) = scaled(&bytes, 10).unwrap();
            assert_eq!(media_type, "image/png");
            let [inside, edge, outside] = [0, 4, 9].map(|x| small.get_pixel(x, 5)[3]);
            assert!(inside == 255 && (64..192).contains(&edge) && outside == 0);
            assert_colour(&small, (4, 5), RED);
        }
    }

    #[test]
    fn truncated_picture_is_refused_and_no_damage_panics() {
        let noise = |x: u32, y: u32| Rgb([(x * y * 37) as u8, (x * 91) as u8, (y * 53) as u8]);
        for format in FORMATS {
            let bytes = encode(RgbImage::from_fn(48, 48, noise), format);
            for side in [16, 48] {
                for length in [12, bytes.len() / 2, bytes.len() * 9 / 10] {
                    assert!(
                        scaled(&bytes[..length], side).is_none(),
                        "{format:?}, {length}"
                    );
                }
            }
            for at in (12..bytes.len()).step_by(bytes.len() / 20) {
                let mut damaged = bytes.clone();
                damaged[at] ^= 0xFF;
                let small = scaled(&damaged, 16);
                assert!(small.is_none_or(|(_, small)| small.width() <= 16));
            }
        }
    }

    #[test]
    fn stray_bytes_between_the_headers_of_a_jpeg_are_ignored() {
        let mut bytes = encode(flag(64, 64), ImageFormat::Jpeg);
        let tables = bytes.windows(2).position(|marker| marker == [0xFF, 0xDB]);
        let at = tables.unwrap();
        bytes.splice(at..at, [1; 8]);
        assert_colour(&scaled(&bytes, 32).unwrap().1, (1, 1), RED);
    }

    #[test]
    fn picture_with_too_many_pixels_is_refused() {
        // A PNG with one bit for each pixel, whose data are complete.
        let png = |height: u32| {
            let chunk = |kind: &[u8], data: &[u8]| {
                let body = [kind, data].concat();
                let step = |crc: u32, _| crc >> 1 ^ (0xEDB8_8320 * (crc & 1));
                let crc = body
                    .iter()
                    .fold(!0, |crc, byte| (0..8).fold(crc ^ u32::from(*byte), step));
                [
                    &(data.len() as u32).to_be_bytes(),
                    &body[..],
                    &(!crc).to_be_bytes(),
                ]
                .concat()
            };
            let header = [
                &4_096_u32.to_be_bytes()[..],
                &height.to_be_bytes(),
                &[1, 0, 0, 0, 0],
            ];
            let mut zlib = vec![0x78, 1];
            for row in 1..=height {
                zlib.extend([u8::from(row == height), 1, 2, !1, !2]);
                zlib.extend([0; 513]);
            }
            zlib.extend((((513 * height % 65_521) << 16) | 1).to_be_bytes());
            let chunks = [
                chunk(b"IHDR", &header.concat()),
                chunk(b"IDAT", &zlib),
                chunk(b"IEND", &[]),
            ];
            [&b"\x89PNG\r\n\x1A\n"[..], &chunks.concat()].concat()
        };
        assert!(scaled(&png(2), 16).is_some());
        assert!(scaled(&png(4_097), 16).is_none());
    }
}
