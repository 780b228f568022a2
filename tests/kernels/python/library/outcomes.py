"""What a call returns, or its error."""


def _described(error):
    return type(error).__name__, getattr(error, "errno", None)


def outcome(function, *arguments, **keywords):
    try:
        return function(*arguments, **keywords)
    except Exception as error:
        return _described(error)


async def awaited(awaitable):
    try:
        return await awaitable
    except Exception as error:
        return _described(error)
