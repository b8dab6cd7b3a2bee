using System;
using System.Collections.Generic;
using System.IO;
using Hexad.Core;
using Hexad.Host.Files;
using Hexad.Options;

namespace Hexad.Host.Process;

/// <summary>
/// The standard input and the files that the configuration was read from. A daemon gets them from the process that starts it, because a
/// pipe, such as <c>&lt;(command)</c> or /dev/stdin, can be read only once.
/// </summary>
internal sealed class ConfigInput(string? standardInput)
{
    private readonly Dictionary<string, IReadOnlyList<ConfigFileText>> _files = [];

    /// <summary>The text of the standard input; null if it is not part of the configuration.</summary>
    internal string? StandardInput => standardInput;

    /// <summary>The input of this process.</summary>
    internal static ConfigInput OfProcess(bool readsStandardInput)
    {
        bool isDaemon = Platform.IsNative && Daemon.IsDaemon;
        if (!readsStandardInput && !isDaemon) return new ConfigInput(null);
        using var bytes = new MemoryStream();
        using (Stream input = Console.OpenStandardInput()) input.CopyTo(bytes);
        bytes.Position = 0;
        return isDaemon ? FromParent(bytes) : new ConfigInput(TextFile.Read(bytes.ToArray()));
    }

    /// <summary>Reads files, each of them once; see <see cref="ReadConfigFiles"/>.</summary>
    internal IReadOnlyList<ConfigFileText> Read(string pathOrPattern) =>
        _files.TryGetValue(pathOrPattern, out IReadOnlyList<ConfigFileText>? known)
            ? known : _files[pathOrPattern] = ConfigFiles.Read(pathOrPattern);

    /// <summary>All that has been read, as the standard input of a daemon.</summary>
    internal byte[] ForDaemon()
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        WriteText(writer, standardInput);
        foreach ((string name, IReadOnlyList<ConfigFileText> files) in _files)
        {
            WriteText(writer, name);
            writer.Write(files.Count);
            foreach (ConfigFileText file in files)
            {
                foreach (string? text in (string?[])[file.Path, file.Text, file.Error]) WriteText(writer, text);
                writer.Write(file.IsMissing);
            }
        }

        return bytes.ToArray();
    }

    private static ConfigInput FromParent(MemoryStream bytes)
    {
        using var reader = new BinaryReader(bytes);
        // The variable that marks a daemon may have been set by hand.
        var input = new ConfigInput(bytes.Length == 0 ? null : ReadText(reader));
        while (bytes.Position < bytes.Length)
        {
            string name = ReadText(reader)!;
            var files = new ConfigFileText[reader.ReadInt32()];
            for (int i = 0; i < files.Length; i++)
                files[i] = new ConfigFileText(ReadText(reader)!, ReadText(reader), ReadText(reader)) { IsMissing = reader.ReadBoolean() };
            input._files[name] = files;
        }

        return input;
    }

    private static void WriteText(BinaryWriter writer, string? text)
    {
        byte[] bytes = LosslessUtf8.GetBytes(text ?? "");
        writer.Write(text is null ? -1 : bytes.Length);
        writer.Write(bytes);
    }

    private static string? ReadText(BinaryReader reader) =>
        reader.ReadInt32() is >= 0 and var length ? LosslessUtf8.GetString(reader.ReadBytes(length)) : null;
}
