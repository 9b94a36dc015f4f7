"""The ways in which a request to lanradio fails."""


class LanradioError(Exception):
    """A request has failed."""


class UnreachableError(LanradioError):
    """The computer did not respond. It may have carried out the request."""


class NotSentError(UnreachableError):
    """The computer could not be reached, so it has not seen the request."""


class PasswordError(LanradioError):
    """The site has a passphrase, and the password is missing or wrong."""


class UnsupportedError(LanradioError):
    """The computer runs a release that is too old, or another program."""


class RefusedError(LanradioError):
    """lanradio has refused the request. The message is its own sentence."""

    def __init__(self, status: int, message: str, code: str | None = None) -> None:
        """Keep the HTTP status and the error code with the message."""
        super().__init__(message)
        self.status = status
        self.code = code
