"""The client's errors as those of Home Assistant."""

from collections.abc import Iterator
from contextlib import contextmanager
from http import HTTPStatus

from homeassistant.exceptions import HomeAssistantError, ServiceValidationError

from .api import LanradioError, PasswordError, RefusedError, UnsupportedError
from .const import DOMAIN


def reason_of(error: LanradioError) -> str:
    """Return the translation key of an error, for forms and exceptions alike."""
    match error:
        case PasswordError():
            return "invalid_auth"
        case UnsupportedError():
            return "unsupported"
        case RefusedError():
            return "refused"
        case _:
            return "cannot_connect"


def translated[E: HomeAssistantError](kind: type[E], error: LanradioError) -> E:
    """Return an exception of this kind with the message of `error`."""
    return kind(
        translation_domain=DOMAIN,
        translation_key=reason_of(error),
        translation_placeholders={"message": str(error)},
    )


@contextmanager
def action_errors() -> Iterator[None]:
    """Report a failed request as the failure of the user's action."""
    try:
        yield
    except LanradioError as error:
        is_mistake = (
            isinstance(error, RefusedError)
            and error.status < HTTPStatus.INTERNAL_SERVER_ERROR
        )
        kind = ServiceValidationError if is_mistake else HomeAssistantError
        raise translated(kind, error) from error
