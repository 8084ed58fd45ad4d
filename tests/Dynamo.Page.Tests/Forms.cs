using Microsoft.Playwright;

namespace Dynamo.Page.Tests;

internal static class Forms
{
    /// <summary>Fills the named fields of a form, and presses Enter in the last one.</summary>
    public static async Task SubmitAsync(this IPage page, string form, params (string Name, string Text)[] fields)
    {
        foreach (var (name, text) in fields) await page.Locator($"{form} [name={name}]").FillAsync(text);
        await page.Keyboard.PressAsync("Enter");
    }
}
