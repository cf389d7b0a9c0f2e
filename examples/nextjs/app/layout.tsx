import type { Metadata } from "next";
import { Providers } from "@/components/providers";
import "./style.css";

export const metadata: Metadata = { title: "Sightings" };

export default function Layout({ children }: LayoutProps<"/">) {
  return (
    <html lang="en">
      <body>
        <Providers>{children}</Providers>
      </body>
    </html>
  );
}
