namespace Hexad.Durability;

/// <summary>
/// With each confirmation, a member promises not to serve as a primary for a short time. The primary counts this time from before it sent
/// the confirmed bytes, so it knows that no other primary has answered a write, and reads need no round trip.
/// </summary>
public static class ReadLease
{
    /// <summary>How long the primary relies on a confirmation.</summary>
    public const int HeldMs = 100;

    /// <summary>How long the member keeps its promise: clock rates may differ by 10 %, and both clocks are rounded.</summary>
    public const int GrantedMs = 114;
}
