namespace Hexad.Cli;

/// <summary>
/// Follows MULTI and WATCH, which end with their connection. The rest of such a transaction must not be sent: its commands would run one
/// by one, or without the condition of WATCH.
/// </summary>
internal sealed class TransactionState
{
    private const string Lost = "the transaction has ended with its connection";
    private bool _hasQueued, _watches, _isLost;

    /// <summary>Whether the user has typed MULTI, and not ended it.</summary>
    public bool IsOpen { get; private set; }

    /// <summary>Whether a new connection needs only MULTI to be in the same state.</summary>
    public bool CanReopen => IsOpen && !_isLost;

    /// <summary>Notes a command that has got a reply.</summary>
    public void Note(string command, bool isError)
    {
        if (command is "exec" or "discard" or "reset" && (IsOpen || !isError)) IsOpen = _hasQueued = _watches = _isLost = false;
        else if (IsOpen) _hasQueued = true;
        else if (isError) return;
        else if (command == "multi") IsOpen = true;
        else if (command is "watch" or "unwatch") (_watches, _isLost) = (command == "watch", false);
    }

    /// <summary>The connection has ended. Returns what the user has to know, or null.</summary>
    public string? Disconnected()
    {
        if (_isLost || !(_hasQueued || _watches)) return null;
        _isLost = true;
        return IsOpen ? $"Warning: {Lost}. No command is sent until you type EXEC or DISCARD."
            : "Warning: WATCH has ended with its connection. The next transaction fails unless you repeat it.";
    }

    /// <summary>The error that takes the place of a command which must not be sent; null if it may.</summary>
    public string? Refusal(string command)
    {
        if (!_isLost || command == "reset" || !(IsOpen || command == "multi")) return null;
        IsOpen = _isLost = command is not ("exec" or "discard");
        _hasQueued = _watches = false;
        return IsOpen ? $"Error: not sent, because {Lost}. Type DISCARD." : $"Error: {Lost}. None of its commands has run.";
    }
}
