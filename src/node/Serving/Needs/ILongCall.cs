namespace Hexad.Serving;

/// <summary>A script or function that runs.</summary>
public interface ILongCall
{
    /// <summary>The SHA-1 of the script, or the name of the function.</summary>
    string Name { get; }

    /// <summary>Whether it is a function.</summary>
    bool IsFunction { get; }

    /// <summary>Who has called it.</summary>
    Session Caller { get; }

    /// <summary>Why it must end at once; null while it may go on.</summary>
    string? StopReason { get; }
}
