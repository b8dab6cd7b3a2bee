namespace Hexad.Replication;

/// <summary>What has become of a command of a stream: it is applied, it waits, or it has failed.</summary>
public readonly record struct ApplyOutcome
{
    public static ApplyOutcome Applied => default;

    /// <summary>It has had no effect, and is offered again at <see cref="StreamApplier.Resume"/>.</summary>
    public static ApplyOutcome Waits => new() { IsWaiting = true };

    public bool IsWaiting { get; private init; }

    /// <summary>Why it has failed, or null.</summary>
    public string? Fault { get; private init; }

    public bool IsApplied => !IsWaiting && Fault is null;

    /// <summary>The same as <see cref="Fault"/> where nothing could resume the command. It must never pass for applied.</summary>
    public string? FaultWithoutWait => IsWaiting ? "a command has to wait in the middle of its unit" : Fault;

    /// <summary>Failed for a reason, or applied without one.</summary>
    public static ApplyOutcome Of(string? fault) => new() { Fault = fault };
}
