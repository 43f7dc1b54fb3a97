"""Hides what Orrery does as in Redis 7.2 from a comparison with 7.0, and the error texts that it keeps as in 7.0 from
one with 7.2 (docs/use/differences.md)."""
import re
from typing import Any

SEVENTEEN_DIGITS = re.compile(r"-?(?=.{16})\d+\.\d+(e[+-]\d+)?")
OLD_ACL_TEXTS = {
    "[Tt]his user has no permissions to access one of the (key|channel)s used as arguments":
        r"No permissions to access a \1",
    "[Tt]his user has no permissions": "User app has no permissions",
    "The user executing the script can't access at least one of the keys mentioned in the command arguments":
        "ACL failure in script: No permissions to access a key",
    "The user executing the script can't publish to the channel mentioned in the command":
        "ACL failure in script: No permissions to access a channel",
    # The old text does not name the command, so this one goes the other way.
    "ACL failure in script: User app has no permissions to run the '[^']*' command":
        "The user executing the script can't run this command or subcommand",
}
KEPT_TEXTS = {
    "Unbalanced 'xread(group)?' list of streams: for each stream key an ID or '.'":
        "Unbalanced XREAD list of streams: for each stream key an ID or '$'",
    "timeout is out of range": "timeout is negative",
}


def reworded(text: str, texts: dict[str, str]) -> str:
    for pattern, replacement in texts.items():
        text = re.sub(pattern, replacement, text)
    return text


def shortened(text: str) -> str:
    has_all_digits = SEVENTEEN_DIGITS.fullmatch(text) and text == f"{float(text):.17g}"
    return repr(float(text)) if has_all_digits else text


class Redis72:
    refused_in_scripts: set[str] = set()
    may_lower_last_id = False  # XSETID with an ID below a deleted one

    @classmethod
    def reply(cls, reply: Any) -> Any:
        """Normalizes any reply of either server."""
        if isinstance(reply, list):
            return [cls.reply(element) for element in reply]
        if isinstance(reply, Exception):
            return type(reply)(cls.text(str(reply)))
        return cls.text(reply.decode("latin-1")).encode("latin-1") if isinstance(reply, bytes) else reply

    @staticmethod
    def text(text: str) -> str:
        return reworded(shortened(text), KEPT_TEXTS)  # ZSCAN of a large set still has 17 digits

    @staticmethod
    def consumers(command: list[Any], reply: Any) -> Any:
        """Normalizes what the reply to this command says about consumers and their groups."""
        return reply


class Redis70(Redis72):
    refused_in_scripts = {"BLPOP", "BRPOP", "BRPOPLPUSH", "BLMOVE", "BZPOPMIN", "BZPOPMAX"}
    may_lower_last_id = True

    @staticmethod
    def text(text: str) -> str:
        return reworded(text, OLD_ACL_TEXTS) if "user " in text.lower() else shortened(text)

    @staticmethod
    def consumers(command: list[Any], reply: Any) -> Any:
        """Redis 7.0 creates a consumer only when it gets entries, has no active times, and miscounts the lag after
        a trim."""
        if list(command[:2]) == ["XGROUP", "CREATECONSUMER"] and isinstance(reply, int):
            return None
        return without_idle_consumers(reply) if command[0] == "XINFO" else reply


def without_idle_consumers(reply: Any) -> Any:
    def is_idle_consumer(element: Any) -> bool:
        if not isinstance(element, list) or not (b"idle" in element or b"seen-time" in element):
            return False
        return element[element.index(b"pending") + 1] in (0, [])

    if not isinstance(reply, list):
        return reply
    if reply[:1] == [b"name"]:
        reply = [part for name, value in zip(reply[::2], reply[1::2]) for part in (name, value)
                 if name not in (b"inactive", b"active-time", b"lag", b"entries-read")
                 and not (name == b"consumers" and isinstance(value, int))]
    return [without_idle_consumers(element) for element in reply if not is_idle_consumer(element)]


def of_server(info: bytes) -> type[Redis72]:
    return Redis70 if b"redis_version:7.0." in info else Redis72
