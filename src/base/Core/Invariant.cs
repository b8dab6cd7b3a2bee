using System;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Hexad.Core;

/// <summary>
/// Assertions that are also checked in release builds. Assert one fact per call, on both sides of a boundary. Data from clients and peers
/// is never asserted, but checked and refused.
/// </summary>
public static class Invariant
{
    /// <summary>Throws <see cref="InvariantFailedException"/> unless <paramref name="fact"/> is true.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void That(
        [DoesNotReturnIf(false)] bool fact,
        [CallerArgumentExpression(nameof(fact))] string text = "",
        [CallerFilePath] string file = "",
        [CallerLineNumber] int line = 0)
    {
        if (!fact) Fail(text, file, line);
    }

    /// <summary>Throws <see cref="InvariantFailedException"/>: this code cannot be reached.</summary>
    [DoesNotReturn]
    public static void Unreachable(
        string why, [CallerFilePath] string file = "", [CallerLineNumber] int line = 0) => Fail(why, file, line);

    // The compiler must see that this only throws, which NoInlining would hide. It then moves the call out of the hot code, and saves no
    // registers for it.
    [DoesNotReturn]
    private static void Fail(string text, string file, int line) => throw Failure(text, file, line);

    private static InvariantFailedException Failure(string text, string file, int line) =>
        new($"{text} ({System.IO.Path.GetFileName(file)}:{line})");
}

/// <summary>An assertion has failed, because of a bug in Hexad. The host logs it and ends the process.</summary>
public sealed class InvariantFailedException(string fact) : Exception("Invariant failed: " + fact);
