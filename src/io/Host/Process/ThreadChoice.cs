using System;
using System.Globalization;

using Hexad.Options;

namespace Hexad.Host.Process;

/// <summary>
/// The number of threads of a node: <c>io-threads</c>, or else an environment variable. With that, a suite of tests runs on threads
/// although it writes the configurations of its servers itself.
/// </summary>
internal static class ThreadChoice
{
    private const string Variable = "HEXAD_IO_THREADS";
    private const int Most = 256;

    /// <summary>Why the variable cannot be used; null if it can, or is not set.</summary>
    internal static string? Fault => Given is >= 1 and <= Most ? null : $"{Variable} must be a number between 1 and {Most}.";

    private static int Given => Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } text
        ? int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int count) ? count : 0
        : 1;

    internal static int Of(NodeOptions options) => options.IoThreads > 1 ? options.IoThreads : Given;
}
