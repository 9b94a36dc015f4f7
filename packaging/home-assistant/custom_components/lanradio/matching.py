"""Comparison of names with search words, without case, accents and punctuation."""

from enum import IntEnum, auto

from homeassistant.util import slugify


class Match(IntEnum):
    """How well a name fits the words, the best first."""

    EXACT = auto()
    ALL_WORDS = auto()
    NONE = auto()


def match(name: str, words: str) -> Match:
    """Return how well a name fits. Part of a word is enough, as in lanradio."""
    letters, wanted = "".join(_plain_words(name)), _plain_words(words)
    if letters == "".join(wanted):
        return Match.EXACT
    if wanted and all(word in letters for word in wanted):
        return Match.ALL_WORDS
    return Match.NONE


def _plain_words(text: str) -> list[str]:
    # A name such as "!!!" has no slug.
    if not any(character.isalnum() for character in text):
        return text.split()
    return slugify(text.replace("&", " and ")).split("_")
