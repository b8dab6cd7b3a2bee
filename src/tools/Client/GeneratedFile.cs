using System;
using System.IO;

using Hexad.Core;

namespace Hexad.Client;

/// <summary>A text that a machine writes for itself, and can do without. Its first line has a checksum of the others.</summary>
public static class GeneratedFile
{
    public static void Write(string file, string text) => MachineDirectory.Write(file, WithChecksum(text));

    public static string WithChecksum(string text) => $"{HeadOf(text)}\n{text}";

    /// <summary>Null if the file is missing, unreadable, damaged or edited.</summary>
    public static string? Read(string file)
    {
        try
        {
            return Files.Exists(file) && Files.ReadAllText(file).Split('\n', 2) is [var head, var text] && head == HeadOf(text)
                ? text : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The next start reports that, when it writes the file.
            return null;
        }
    }

    private static string HeadOf(string text) =>
        $"# Written by the service. Do not edit. {Crc64.Of(System.Text.Encoding.UTF8.GetBytes(text)):x16}";
}
