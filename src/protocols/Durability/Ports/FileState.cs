namespace Hexad.Durability;

/// <summary>How the writes of a file are doing.</summary>
/// <param name="Asked">How much the node has asked for, in bytes or in operations.</param>
/// <param name="Done">How much of that has ended. The node waits for the disk while this is less.</param>
/// <param name="Error">Why the file cannot be written; empty if it can.</param>
/// <param name="IsFull">Whether that error is a lack of space.</param>
public readonly record struct FileState(long Asked, long Done, string Error = "", bool IsFull = false);
