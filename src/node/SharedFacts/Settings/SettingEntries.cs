using System;
using System.Text;
using Hexad.Core;
using Hexad.Durability;

namespace Hexad.SharedFacts;

/// <summary>The entries of the document that hold users and options.</summary>
internal static class SettingEntries
{
    /// <summary>Exists while settings are shared, and gets a new value with each of their changes.</summary>
    public const string Revision = "settings";

    public const string User = "user:", Option = "option:";

    public static bool AreShared(SharedDocument document) => document[Revision] is not null;

    public static bool IsSetting(string name) =>
        name.StartsWith(User, StringComparison.Ordinal) || name.StartsWith(Option, StringComparison.Ordinal);

    public static string ValueOf(string optionText) => Encoding.Latin1.GetString(LosslessUtf8.GetBytes(optionText));

    public static string OptionTextOf(string value) => LosslessUtf8.GetString(Encoding.Latin1.GetBytes(value));
}
